// Members of a simulated roll: their disks, lives and images, and what they report.
#include "../../unit/store/disk_fault.h"
#include "power.h"
#include "roll.h"
#include "store/backup/image.h"

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>

static const struct trim_settings trims = {
    .away_ms = 4000, .keep_ms = 1500, .keep_bytes = 20000, .most_bytes = 200000};

static struct scratch scratch;
static char template[160];

// An empty roll that stands at the beginning of the journal; and folders for the members.
void prepare_members(void) {
    struct err err = {0};
    struct store_journal journal = {.identity = IDENTITY, .revision = 1};
    if (disk_fault_install() != 0 || scratch_make(&scratch) != 0) exit(2);
    disk_faults.writes_to = power_writes;
    disk_faults.synced = power_synced;
    struct store *store = store_open_writer(scratch.directory, &err);
    if (!store || store_begin(store, &err) != 0 || store_journal_begin(store, &journal, &err) != 0 ||
        store_commit(store, &err) != 0)
        exit(2);
    store_close(store);
    snprintf(template, sizeof template, "%s/%s", scratch.directory, STORE_FILE);
    for (unsigned i = 0; i < MEMBERS; i++) {
        char path[128];
        snprintf(path, sizeof path, "%s/%u", scratch.root, i);
        if (mkdir(path, 0700) != 0) exit(2);
    }
}

void break_disk(struct world *world, const struct member *member) {
    disk_faults.in = member->directory;
    disk_faults.syncs = (int)dice_below(&world->dice, 3);
    disk_faults.writes = disk_faults.syncs ? 0 : 1 + (int)dice_below(&world->dice, 10);
    tell(world, "the disk of member %u fails", member->index);
}

void mend_disks(void) {
    disk_faults.syncs = disk_faults.writes = 0;
}

unsigned disks_failed(void) {
    return (unsigned)disk_faults.failed;
}

void clear_members(void) {
    scratch_remove(&scratch);
}

// --- images -----------------------------------------------------------------------------------------------

// It must be behind what is forgotten; and who was there lately, and not far behind, must not be (order_trim.h, rule 3).
static void check_cause(struct world *world, const struct member *member) {
    uint64_t behind = 0;
    if (member->replica.renounced) return;
    if (world->log.forgotten <= member->replica.revision)
        wrong(world, "member %u wants an image, and nothing that it lacks is forgotten", member->index);
    for (size_t i = 0; i < world->log.count; i++)
        if (world->log.entries[i].revision > member->reported.applied) behind += world->log.entries[i].len;
    if (member->in_reach && world->now_ms - member->reported_ms < trims.away_ms && behind < trims.keep_bytes)
        wrong(world, "member %u was there, and what it lacks was forgotten", member->index);
}

static bool are_apart(const struct world *world, const struct member *one, const struct member *other) {
    return one->index < other->index ? world->apart[one->index][other->index]
                                     : world->apart[other->index][one->index];
}

static struct member *giver_for(struct world *world, struct member *member) {
    for (unsigned i = 1; i < MEMBERS; i++) {
        struct member *giver = &world->members[(member->index + i) % MEMBERS];
        if (!giver->alive || giver->cut || giver->replica.needs_image || giver->holds > 0 ||
            giver->replica.revision < world->log.forgotten ||
            (member->replica.renounced && giver->replica.revision < member->replica.revision) ||
            is_corrupted(world, giver))
            continue;
        if (!are_apart(world, member, giver)) return giver;
        world->saw[SAW_images_apart] += !member->kept_apart;
        member->kept_apart = true;
    }
    return NULL;
}

static void end_fetching(struct member *member) {
    if (member->fetching == MADE) (void)unlink(member->image);
    if (member->fetching != NO_IMAGE) member->giver->holds = 0;
    member->fetching = NO_IMAGE;
}

static void fetch_image(struct world *world, struct member *member) {
    struct err err = {0};
    struct member *giver = member->fetching == NO_IMAGE ? giver_for(world, member) : member->giver;
    if (!giver) return;
    if (member->fetching != NO_IMAGE && are_apart(world, member, giver)) {
        end_fetching(member); // a part of it is none
        return;
    }
    // A snapshot of the corrupted database would make a wrong majority, which no comparison can detect.
    if (member->fetching == ASKED && is_corrupted(world, giver)) {
        end_fetching(member);
        return;
    }
    if (member->fetching == NO_IMAGE) {
        member->kept_apart = false;
        check_cause(world, member);
        giver->holds = giver->replica.revision;
        member->giver = giver;
        member->fetching = ASKED;
    } else if (member->fetching == ASKED &&
               giver->reported.holds == giver->holds) { // who trims can know of it
        snprintf(member->image, sizeof member->image, "%s/image%u", scratch.root, member->index);
        if (store_image_make(giver->directory, member->image, NULL, &err) != 0)
            wrong(world, "no image: %s", err.text);
        member->fetching = MADE;
        member->image_ms = world->now_ms + dice_below(&world->dice, 3000);
    } else if (member->fetching == MADE && member->image_ms <= world->now_ms) {
        int failed = disk_faults.failed;
        if (replica_take_image(&member->replica, member->image, &err) != 0) {
            if (failed == disk_faults.failed)
                wrong(world, "member %u refuses its image: %s", member->index, err.text);
            return; // its disk does: once more
        }
        end_fetching(member);
        member->again_ms = 0; // the storage thread steps after it
        world->saw[SAW_images]++;
        tell(world, "member %u has taken an image, revision %" PRIu64, member->index,
             (uint64_t)member->replica.revision);
    }
}

// --- lives ------------------------------------------------------------------------------------------------

static void copy_file(const char *from, const char *to) {
    char bytes[65536];
    int in = open(from, O_RDONLY), out = open(to, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    assert(in >= 0 && out >= 0);
    for (ssize_t len; (len = read(in, bytes, sizeof bytes)) > 0;)
        assert(write(out, bytes, (size_t)len) == len);
    close(in);
    close(out);
}

static void remove_roll(const struct member *member) {
    static const char *const names[] = {"state.db", "state.db-wal", "state.db-shm"};
    char path[192];
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        snprintf(path, sizeof path, "%s/%s", member->directory, names[i]);
        (void)unlink(path);
    }
}

// On a new disk, it is another member.
void give_disk(struct world *world, struct member *member) {
    char path[192];
    if (member->lives++ > 0) {
        assert(world->wiped < WIPED_MOST);
        world->wiped_at[world->wiped++] = member->durable;
        world->saw[SAW_disks]++;
    }
    member->durable = 0;
    snprintf(member->id, sizeof member->id, "%08x%08x", member->index + 1, member->lives);
    snprintf(member->directory, sizeof member->directory, "%s/%u", scratch.root, member->index);
    remove_roll(member);
    snprintf(path, sizeof path, "%s/%s", member->directory, STORE_FILE);
    copy_file(template, path);
    member->clock = 0;
    member->reported = (struct trim_member){0};
    member->roll = (struct roster_roll){.schema = 1};
    member->in_reach = false;
    tell(world, "member %u has a new disk", member->index);
}

void start(struct world *world, struct member *member) {
    struct err err = {0};
    power_stays(member->directory);
    struct store *store = store_open_writer(member->directory, &err);
    member->cache = cache_open(1u << 20, &err);
    struct order *order =
        store ? order_journal_open(sim_journal_open(&world->log, member->index, member->id), member->id)
              : NULL;
    if (!order || replica_init(&member->replica, store, order, world->now_ms, &err) != 0)
        wrong(world, "member %u does not start: %s", member->index, err.text);
    member->replica.together = 1 + (unsigned)dice_below(&world->dice, 8); // the rest is for another step
    store_use(store, member->cache);
    sim_cut(&world->log, member->index, member->cut);
    member->alive = true;
    member->again_ms = 0;
    member->roll = (struct roster_roll){.schema = 1};
    if (member->replica.clock < member->clock)
        wrong(world, "member %u: its clock went back over a restart", member->index);
    if (member->replica.revision < member->durable)
        wrong(world, "member %u: %" PRIu64 " was on its disk, and now it has %" PRIu64, member->index,
              member->durable, (uint64_t)member->replica.revision);
    tell(world, "member %u starts, revision %" PRIu64, member->index, (uint64_t)member->replica.revision);
}

void cut_member(struct world *world, struct member *member, unsigned cut) {
    static const char *const texts[] = {"reached again", "not heard any more", "told nothing any more",
                                        "cut off"};
    static const unsigned saw[] = {SAW_END, SAW_cuts_out, SAW_cuts_in, SAW_cuts_off};
    if (cut) world->saw[saw[cut]]++;
    if (cut != member->cut) tell(world, "member %u is %s", member->index, texts[cut]);
    member->cut = cut;
    sim_cut(&world->log, member->index, cut);
}

void stop(struct member *member) {
    close_views(member);
    replica_fini(&member->replica);
    cache_close(member->cache);
}

void crash(struct world *world, struct member *member, bool darkens) {
    member->alive = false;
    end_fetching(member);
    for (unsigned i = 0; i < MEMBERS; i++)
        if (world->members[i].fetching != NO_IMAGE && world->members[i].giver == member)
            end_fetching(&world->members[i]);
    member->holds = 0;
    if (darkens) power_cut(member->directory, &world->dice);
    stop(member);
    if (darkens) power_back(member->directory);
    if (darkens && world->victim == member) world->wrong_since = member->replica.revision; // once more
    if (darkens) member->clock = 0; // it may be behind what it has shown; who has seen more waits there
    world->saw[SAW_power_cuts] += darkens;
    forget_asks(world, member);
    tell(world, "member %u %s", member->index, darkens ? "has no power" : "is killed");
}

// --- turns ------------------------------------------------------------------------------------------------

// As the storage thread does it (cluster/log/propose.c).
void step_member(struct world *world, struct member *member) {
    struct replica *replica = &member->replica;
    bool takes = replica_ready(replica) && member->queue;
    // Nobody wakes it without a reason.
    if (!takes && member->again_ms > world->now_ms && !sim_news(&world->log, member->index) &&
        !replica->needs_image)
        return;
    if (takes) {
        if (replica_take(replica, member->queue, world->now_ms) != 0) wrong(world, "out of memory");
        member->queue = NULL;
    }
    struct proposal *list = replica_step(replica, world->now_ms, &member->again_ms);
    member->durable = replica->synced;
    while (list) {
        struct proposal *next = list->next;
        answered(world, member, list);
        list = next;
    }
    if (replica->clock < member->clock) wrong(world, "member %u: its clock went back", member->index);
    member->clock = replica->clock;
    if (member->clock > world->newest) world->newest = member->clock;
    if (replica->stopped) wrong(world, "member %u has stopped: %s", member->index, replica->why);
    if (replica->needs_image) fetch_image(world, member);
}

void report(struct world *world, struct member *member) {
    if ((member->cut & SIM_CUT_OUT) || (world->log.troubled && dice_below(&world->dice, 10) == 0)) return;
    member->reported = (struct trim_member){
        .report = ++world->log.revision, .applied = member->replica.synced, .holds = member->holds};
    member->reported_ms = world->now_ms;
    member->in_reach = member->reported.applied >= world->log.forgotten;
}

// The first that is alive: whoever begins anew knows nothing of before.
void trim_log(struct world *world) {
    uint64_t keys[MEMBERS];
    struct trim_member reports[MEMBERS];
    int coordinator = 0;
    while (coordinator < MEMBERS && (!world->members[coordinator].alive || world->members[coordinator].cut))
        coordinator++;
    if (coordinator == MEMBERS) return;
    if (coordinator != world->coordinator) world->trim = (struct trim){0};
    world->coordinator = coordinator;
    for (int i = 0; i < MEMBERS; i++) world->members[i].replica.keeps_time = i == coordinator;
    for (unsigned i = 0; i < MEMBERS; i++) {
        keys[i] = (uint64_t)i * 1000 + world->members[i].lives;
        reports[i] = world->members[i].reported;
    }
    struct trim_journal journal = {
        .revision = world->log.revision, .written = world->log.written, .used = world->log.written / 2};
    uint64_t to = trim_to(&world->trim, &trims, keys, reports, MEMBERS, &journal, world->now_ms);
    if (to > world->log.forgotten) tell(world, "forgotten up to revision %" PRIu64, to);
    sim_forget(&world->log, to);
}
