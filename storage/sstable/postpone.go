package sstable

// Postpone implements row.Postponer.
func (p *partition) Postpone() { p.postpones = true }

// Complete implements row.Postponer. The window's cursor is still where partition.head has left it.
func (p *partition) Complete() error {
	if m := p.d.meter; m != nil && cap(m.Spare) > cap(p.w.own) {
		p.w.buf, p.w.own, m.Spare = nil, m.Spare, nil
	}
	p.pos, p.d.u.Postponed = p.d.u.position, false
	if p.err = p.whole(); p.err != nil {
		p.err = p.d.v.r.note(p.err)
	}
	p.skip()
	return p.err
}

// Release implements row.Postponer. A source without a meter keeps its buffer, because it cannot pass the buffer on.
func (p *partition) Release() {
	m := p.d.meter
	if m == nil {
		return
	}
	if cap(p.w.own) > cap(m.Spare) {
		m.Spare = p.w.own
	}
	p.w.buf, p.w.own, p.w.c.b = nil, nil, nil
	clear(p.d.row.Cells)
	clear(p.d.clustering)
	static := min(p.d.paidBytes, int(p.rows-p.start)) // the clone of the static row stays charged
	m.Tab.Rewind(m.Tab.Mark() - p.d.paidBytes + static)
	p.d.paidBytes = static
}
