#include "textflag.h"

// The kernels of both widths are the same macros on other registers. SI and DI point into the vectors, and CX counts the
// elements that are left. Four sums hide the latency of an addition.

#define ARGUMENTS \
	MOVQ a+0(FP), SI; MOVQ b+8(FP), DI; MOVQ n+16(FP), CX; \
	VXORPS X0, X0, X0; VXORPS X1, X1, X1; VXORPS X2, X2, X2; VXORPS X3, X3, X3

#define ADVANCE(floats) ADDQ $(4*floats), SI; ADDQ $(4*floats), DI; SUBQ $floats, CX

#define PRODUCT(at, sum, x) VMOVUPS at(SI), x; VFMADD231PS at(DI), x, sum

#define SQUARE(at, sum, x) VMOVUPS at(SI), x; VSUBPS at(DI), x, x; VFMADD231PS x, x, sum

// SUM leaves the lanes of the result in r0.
#define SUM(STEP, lanes, r0, r1, r2, r3, x) \
four: \
	CMPQ CX, $(4*lanes); JLT one; \
	STEP(0, r0, x); STEP((4*lanes), r1, x); STEP((8*lanes), r2, x); STEP((12*lanes), r3, x); \
	ADVANCE((4*lanes)); JMP four; \
one: \
	TESTQ CX, CX; JEQ done; \
	STEP(0, r0, x); ADVANCE(lanes); JMP one; \
done: \
	VADDPS r1, r0, r0; VADDPS r3, r2, r2; VADDPS r2, r0, r0

#define COSINE(lanes, ab, aa, bb, x, y) \
next: \
	VMOVUPS (SI), x; VMOVUPS (DI), y; \
	VFMADD231PS x, y, ab; VFMADD231PS x, x, aa; VFMADD231PS y, y, bb; \
	ADVANCE(lanes); JNE next

// FOLD16 adds the upper half of a register to its lower half. FOLD8 adds all lanes into the first.
#define FOLD16(z, y) VEXTRACTF64X4 $1, z, Y4; VADDPS Y4, y, y

#define FOLD8(y, x) VEXTRACTF128 $1, y, X4; VADDPS X4, x, x; VHADDPS x, x, x; VHADDPS x, x, x

TEXT ·dotAVX2(SB), NOSPLIT, $0-28
	ARGUMENTS
	SUM(PRODUCT, 8, Y0, Y1, Y2, Y3, Y4)
	FOLD8(Y0, X0)
	VZEROUPPER
	MOVSS X0, ret+24(FP)
	RET

TEXT ·distanceAVX2(SB), NOSPLIT, $0-28
	ARGUMENTS
	SUM(SQUARE, 8, Y0, Y1, Y2, Y3, Y4)
	FOLD8(Y0, X0)
	VZEROUPPER
	MOVSS X0, ret+24(FP)
	RET

TEXT ·cosineAVX2(SB), NOSPLIT, $0-36
	ARGUMENTS
	COSINE(8, Y0, Y1, Y2, Y4, Y5)
	FOLD8(Y0, X0)
	FOLD8(Y1, X1)
	FOLD8(Y2, X2)
	VZEROUPPER
	MOVSS X0, dot+24(FP)
	MOVSS X1, aa+28(FP)
	MOVSS X2, bb+32(FP)
	RET

TEXT ·dotAVX512(SB), NOSPLIT, $0-28
	ARGUMENTS
	SUM(PRODUCT, 16, Z0, Z1, Z2, Z3, Z4)
	FOLD16(Z0, Y0)
	FOLD8(Y0, X0)
	VZEROUPPER
	MOVSS X0, ret+24(FP)
	RET

TEXT ·distanceAVX512(SB), NOSPLIT, $0-28
	ARGUMENTS
	SUM(SQUARE, 16, Z0, Z1, Z2, Z3, Z4)
	FOLD16(Z0, Y0)
	FOLD8(Y0, X0)
	VZEROUPPER
	MOVSS X0, ret+24(FP)
	RET

TEXT ·cosineAVX512(SB), NOSPLIT, $0-36
	ARGUMENTS
	COSINE(16, Z0, Z1, Z2, Z4, Z5)
	FOLD16(Z0, Y0)
	FOLD16(Z1, Y1)
	FOLD16(Z2, Y2)
	FOLD8(Y0, X0)
	FOLD8(Y1, X1)
	FOLD8(Y2, X2)
	VZEROUPPER
	MOVSS X0, dot+24(FP)
	MOVSS X1, aa+28(FP)
	MOVSS X2, bb+32(FP)
	RET

// DIFFER adds the squared differences of the 32 elements at the offset BX to the lanes of Y0, and advances BX. Y3 must be zero. The
// difference of two elements is below 256, so it is the greater less the smaller one as an unsigned byte.
#define DIFFER \
	VMOVDQU (SI)(BX*1), Y4; VMOVDQU (DI)(BX*1), Y5; \
	VPMAXSB Y4, Y5, Y6; VPMINSB Y4, Y5, Y4; VPSUBB Y4, Y6, Y6; \
	VPUNPCKLBW Y3, Y6, Y4; VPUNPCKHBW Y3, Y6, Y5; \
	VPMADDWD Y4, Y4, Y4; VPMADDWD Y5, Y5, Y5; \
	VPADDD Y4, Y5, Y5; VPADDD Y5, Y0, Y0; \
	ADDQ $32, BX

// TOTAL adds the lanes of Y0 into AX.
#define TOTAL \
	VEXTRACTI128 $1, Y0, X1; VPADDD X1, X0, X1; \
	VPSHUFD $0x4e, X1, X2; VPADDD X2, X1, X1; \
	VPSHUFD $0xb1, X1, X2; VPADDD X2, X1, X1; \
	VMOVD X1, AX

TEXT ·codesAVX2(SB), NOSPLIT, $0-28
	ARGUMENTS
	XORQ BX, BX

next:
	DIFFER
	CMPQ BX, CX
	JNE  next

	TOTAL
	VZEROUPPER
	MOVL AX, ret+24(FP)
	RET

// farAVX2 looks at the sum after each 64 elements, because most codes reach the limit long before their end. DX counts the far codes.
TEXT ·farAVX2(SB), NOSPLIT, $0-48
	ARGUMENTS
	MOVQ count+24(FP), R8
	MOVL limit+32(FP), R9
	XORQ DX, DX
	MOVQ CX, R10
	SHLQ $5, R10
	ADDQ DI, R10           // the code to prefetch

code:
	VPXOR Y0, Y0, Y0
	XORQ  BX, BX

line:
	PREFETCHT0 (R10)(BX*1)
	DIFFER
	CMPQ       BX, CX
	JEQ        judge
	DIFFER

judge:
	TOTAL
	CMPL AX, R9
	JCC  far
	CMPQ BX, CX
	JNE  line
	JMP  done

far:
	ADDQ CX, DI
	ADDQ CX, R10
	INCQ DX
	CMPQ DX, R8
	JNE  code

done:
	VZEROUPPER
	MOVQ DX, ret+40(FP)
	RET

// eachAVX2 first prefetches up to 1 KiB of each code. R10 walks over the list, whose slices take 24 bytes each and end at R8.
TEXT ·eachAVX2(SB), NOSPLIT, $0-40
	MOVQ  a+0(FP), SI
	MOVQ  list+8(FP), R10
	MOVQ  n+16(FP), CX
	MOVQ  count+24(FP), R8
	MOVQ  out+32(FP), R9
	VPXOR Y3, Y3, Y3
	IMULQ $24, R8
	ADDQ  R10, R8
	MOVQ  $1024, DX
	CMPQ  CX, DX
	CMOVQLT CX, DX
	DECQ  DX

fetch:
	MOVQ       (R10), DI
	MOVQ       DX, BX

line:
	PREFETCHT0 (DI)(BX*1)
	SUBQ       $64, BX
	JG         line
	PREFETCHT0 (DI)
	ADDQ       $24, R10
	CMPQ       R10, R8
	JNE        fetch
	MOVQ       list+8(FP), R10

code:
	MOVQ  (R10), DI
	VPXOR Y0, Y0, Y0
	XORQ  BX, BX

next:
	DIFFER
	CMPQ BX, CX
	JNE  next

	TOTAL
	VCVTSI2SSQ AX, X0, X0
	VMOVSS     X0, (R9)
	ADDQ       $4, R9
	ADDQ       $24, R10
	CMPQ       R10, R8
	JNE        code
	VZEROUPPER
	RET
