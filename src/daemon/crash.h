// Logs a crash of any thread, so that an admin has something to report:
//
//     level=error msg=crashed signal=SIGSEGV version=0.4.0 thread="shard 1" stack="heraldd+0x5f1c2 libuv.so.1+0x26a4d"
//
// Each frame is an address within its file, as addr2line takes it. The line has no registers, memory contents or
// absolute addresses, because those could hold secrets. The process then dies by the same signal.
#pragma once

// Call this on the main thread, before other threads start. A sanitizer keeps the signals that it handles.
void crash_report_install(void);
