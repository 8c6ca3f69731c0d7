// Scheduled backups (`backup_dir`, `backup_every`, `backup_files`, `backup_keep`), and the problem `backup`.
//
//   main thread     configure ──► options ──┐        timer: reports a backup thread that is stuck, and aborts its backup
//   backup thread   every few seconds:  check the directory ──► is a backup due? ──► backup_files_add
//                   also while backups are off:  delete old copies (old_copies.h), and free space (backup_space.h)
//
// The thread takes the time of the last backup from the directory when it starts, when the directory changes or
// returns, and in a new epoch. Backups that are dated in the future do not count, so a clock that was ahead
// cannot stop the schedule. From then on the thread measures elapsed time, so a clock that jumps neither adds
// nor skips a backup, and another program may move the files away. The first backup waits for an account.
//
// At the same moments, after each backup and at each reload, the thread reads from the directory whether backups lack
// files, so a restart hides no such problem. If the newest backup lacks files at startup or at a reload, the thread takes
// an extra backup. It keeps that backup only if it is complete, so repeated reloads rotate nothing away.
#pragma once

#include "auth/serving.h"
#include "daemon/config.h"
#include "http/ops/backups.h"

struct backup_schedule;
struct member;

// Call these functions on the main thread. `member` is NULL for a single server. The schedule is off until
// backup_schedule_configure. Returns NULL and sets `err` on failure.
struct backup_schedule *backup_schedule_open(const struct serving *on, struct member *member,
                                             struct err *err);
// Applies the options at startup or after a reload, and retries a failed backup at once. It never waits for the
// backup's disk, and reports every failure to the list of problems.
void backup_schedule_configure(struct backup_schedule *schedule, const struct config *config);
// Cancels a running backup and starts no other. Accepts NULL.
void backup_schedule_stop(struct backup_schedule *schedule);
// Call it after the workers have ended and before the proposer is closed. It abandons a thread that a disk
// blocks for more than a moment. Accepts NULL.
void backup_schedule_close(struct backup_schedule *schedule);

backup_status_reader backup_schedule_status; // Its context is the schedule.
