// Optimized builds zero every local variable. UNINITIALIZED exempts a buffer of many kilobytes that is declared for
// each message, page or block. Use it only where the code plainly reads no more than it has written.
#pragma once

#if __has_attribute(uninitialized)
#define UNINITIALIZED __attribute__((uninitialized))
#else
#define UNINITIALIZED
#endif
