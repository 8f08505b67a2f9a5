package schema

// IncompleteCopy begins the comment of a table while helenus restore --at fills it. helenus diff refuses such a table, because a revert
// would delete the rows that the copy lacks.
const IncompleteCopy = "INCOMPLETE "

// PastCopy begins the comment of a table that helenus restore --at has made. It follows IncompleteCopy, while that is there.
const PastCopy = "Copy of "
