#include "textflag.h"

// R0 and R1 point into the vectors, and R2 counts the elements that are left. Four sums hide the latency of an addition.

// Go's assembler lacks these instructions. Their arguments are numbers of registers, the result last.
#define FADD4(m, n, d) WORD $(0x4e20d400 | m<<16 | n<<5 | d)
#define FSUB4(m, n, d) WORD $(0x4ea0d400 | m<<16 | n<<5 | d)
#define FADDP4(m, n, d) WORD $(0x6e20d400 | m<<16 | n<<5 | d)
#define SABD16(m, n, d) WORD $(0x4e207400 | m<<16 | n<<5 | d)
#define UMULL8(m, n, d) WORD $(0x2e20c000 | m<<16 | n<<5 | d)
#define UMULL8HIGH(m, n, d) WORD $(0x6e20c000 | m<<16 | n<<5 | d)
#define UADALP8(n, d) WORD $(0x6e606800 | n<<5 | d)

#define ARGUMENTS \
	MOVD a+0(FP), R0; MOVD b+8(FP), R1; MOVD n+16(FP), R2; \
	VEOR V0.B16, V0.B16, V0.B16; VEOR V1.B16, V1.B16, V1.B16; VEOR V2.B16, V2.B16, V2.B16; VEOR V3.B16, V3.B16, V3.B16

#define LOAD VLD1.P 16(R0), [V4.S4]; VLD1.P 16(R1), [V5.S4]

#define PRODUCT(sum) LOAD; VFMLA V4.S4, V5.S4, sum

#define SQUARE(sum) LOAD; FSUB4(5, 4, 4); VFMLA V4.S4, V4.S4, sum

// FOLD adds all lanes of a register into the first.
#define FOLD(r) FADDP4(r, r, r); FADDP4(r, r, r)

#define SUM(STEP) \
four: \
	CMP $16, R2; BLT one; \
	STEP(V0.S4); STEP(V1.S4); STEP(V2.S4); STEP(V3.S4); \
	SUB $16, R2; B four; \
one: \
	CBZ R2, done; \
	STEP(V0.S4); SUB $4, R2; B one; \
done: \
	FADD4(1, 0, 0); FADD4(3, 2, 2); FADD4(2, 0, 0); FOLD(0)

TEXT ·dotNEON(SB), NOSPLIT, $0-28
	ARGUMENTS
	SUM(PRODUCT)
	FMOVS F0, ret+24(FP)
	RET

TEXT ·distanceNEON(SB), NOSPLIT, $0-28
	ARGUMENTS
	SUM(SQUARE)
	FMOVS F0, ret+24(FP)
	RET

TEXT ·cosineNEON(SB), NOSPLIT, $0-36
	ARGUMENTS

next:
	PRODUCT(V0.S4)
	VFMLA V4.S4, V4.S4, V1.S4
	VFMLA V5.S4, V5.S4, V2.S4
	SUB   $4, R2
	CBNZ  R2, next

	FOLD(0)
	FOLD(1)
	FOLD(2)
	FMOVS F0, dot+24(FP)
	FMOVS F1, aa+28(FP)
	FMOVS F2, bb+32(FP)
	RET

TEXT ·codesNEON(SB), NOSPLIT, $0-28
	ARGUMENTS

next:
	LOAD
	SABD16(5, 4, 4)
	UMULL8(4, 4, 5)
	UMULL8HIGH(4, 4, 6)
	UADALP8(5, 0)
	UADALP8(6, 1)
	SUB  $16, R2
	CBNZ R2, next

	VADD  V1.S4, V0.S4, V0.S4
	VADDV V0.S4, V0
	VMOV  V0.S[0], R0
	MOVW  R0, ret+24(FP)
	RET
