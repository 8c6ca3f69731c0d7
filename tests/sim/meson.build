test('sim balance', executable('sim_balance', 'balance.c', dependencies: [tree]),
  suite: 'long', timeout: 300)
# Code that several simulations share. Each links only what it calls.
sim_shared = static_library('sim_shared', 'cluster/history.c', 'cluster/history_order.c', 'cluster/history_session.c',
  'cluster/journal.c', 'cluster/story.c', dependencies: [cluster])

# Servers in virtual time, story by story.
sims = {}
world = static_library('sim_world', 'world.c', 'world_plant.c', 'world_server.c', 'world_story.c', dependencies: [stream])
foreach name : ['tree', 'register', 'redirect', 'activity', 'announce', 'clients', 'hostile']
  sims += {name: executable('sim_' + name, name + '.c', link_whole: world, link_with: sim_shared, dependencies: [stream])}
  test('sim ' + name, sims[name], suite: name == 'hostile' ? 'long' : 'sim', timeout: 300)
endforeach

# Who coordinates a cluster.
test('sim election', executable('sim_election', 'election.c', dependencies: [cluster]), suite: 'sim', timeout: 300)

# Every state of the membership rules. Five nodes take too long with sanitizers.
sim_voters = executable('sim_voters', 'voters.c', c_args: ['-O2'], dependencies: [cluster])
test('sim voters', sim_voters, args: get_option('b_sanitize').contains('address') ? ['4'] : [], suite: 'sim', timeout: 300)

# Every sequence of events of a node's own etcd.
test('sim local_etcd', executable('sim_local_etcd', 'local_etcd.c', dependencies: [cluster]), suite: 'sim')

# What clients were told, held against what was promised: a program for any test, and its own.
history = sim_shared.extract_objects('cluster/history.c', 'cluster/history_order.c', 'cluster/history_session.c')
history_program = executable('history', 'cluster/history_main.c', objects: history, dependencies: [base])
test('sim history', executable('sim_history', 'cluster/history_test.c', objects: history, dependencies: [base, cmocka]),
  suite: 'sim', timeout: 120)
test('sim history example', history_program, args: [files('cluster/example.history')], suite: 'sim')

# One roll on several members.
sim_roll = executable('sim_roll',
  'cluster/power.c',
  'cluster/roll.c',
  'cluster/roll_check.c',
  'cluster/roll_clients.c',
  'cluster/roll_compare.c',
  'cluster/roll_members.c',
  'cluster/roll_reads.c',
  'cluster/roll_views.c',
  link_with: sim_shared,
  dependencies: [cluster])
test('sim roll', sim_roll, suite: 'sim', timeout: 900)

# Most of them are lost, and the rest goes on.
generations = files('cluster/generations.c', 'cluster/generations_clients.c', 'cluster/generations_machines.c')
sim_generations = executable('sim_generations', generations, link_with: sim_shared, dependencies: [cluster])
test('sim generations', sim_generations, suite: 'sim', timeout: 900)

# The same without a person: who is left goes on by itself.
sim_survivors = executable('sim_survivors', generations, c_args: ['-DSURVIVES=1'], link_with: sim_shared,
  dependencies: [cluster])
test('sim survivors', sim_survivors, suite: 'long', timeout: 900)

# What they must find: faults put into src/, each a patch.
faults = {
  'accepts_a_removal_without_a_majority': sim_voters,
  'answers_before_it_is_applied': sim_roll,
  'applies_before_it_is_ordered': sim_roll,
  'calls_synced_what_is_not': sim_roll,
  'counts_a_disk_too_early': sim_roll,
  'counts_no_unfit_node': sim_voters,
  'counts_time_by_its_own_batches': sim_roll,
  'demotes_by_rank_alone': sim_voters,
  'forgets_the_version_of_a_slot': sim_roll,
  'forgets_too_much_of_the_journal': sim_roll,
  'forgets_what_did_not_fit': sim_survivors,
  'gives_way_to_a_higher_number': sim_generations,
  'keeps_a_roll_that_is_wrong': sim_roll,
  'leaves_batches_behind': sim_roll,
  'leaves_one_voter': sim_voters,
  'looks_for_a_key_too_early': sim_roll,
  'passes_over_what_only_a_log_had': sim_generations,
  'reads_without_asking': sim_roll,
  'remembers_what_was_before_an_image': sim_roll,
  'removes_a_needed_voter': sim_voters,
  'resumes_from_the_wrong_revision': sim_roll,
}
foreach fault, program : faults
  test('sim fault ' + fault, find_program('python3'), depends: program, workdir: meson.project_build_root(),
    args: [files('cluster/faulty.py'), files('cluster/faults' / fault + '.patch'), program.name()], suite: 'long',
    timeout: 900)
endforeach

# And between servers that say again what was lost, and their clients. Behind a colon: words of the story that finds it,
# so that no other is told.
stream_faults = {
  'announces_names_that_were_lost': 'activity: further away',
  'asks_all_neighbours_at_once': 'activity',
  'asks_for_what_came_without_a_name': 'activity',
  'begins_behind_the_last_thing_heard': 'clients',
  'begins_too_late': 'activity',
  'does_not_wait_for_neighbours': 'clients',
  'drops_a_reloaded_lock': 'redirect: late joiners',
  'forgets_that_it_was_killed': 'clients: what is gone',
  'forgets_their_list_too_early': 'activity: in vain',
  'hears_again_what_came_elsewhere': 'clients',
  'keeps_a_jump_from_clients': 'activity: a jump',
  'keeps_silent_about_what_is_gone': 'activity',
  'lets_answers_come_first': 'clients',
  'lets_clients_in_at_once': 'activity',
  'passes_over_a_jump': 'activity: a jump',
  'redirects_to_a_late_joiner': 'redirect: late joiners',
  'redirects_to_a_returned_server': 'redirect: late joiners',
  'refuses_its_own_earlier_runs': 'activity',
  'says_again_from_the_tail': 'activity: who begins far back',
  'says_again_origin_by_origin': 'activity: nothing is lost',
  'says_its_list_to_an_older_child': 'activity: a jump',
  'says_its_list_to_an_older_parent': 'activity: a jump',
  'says_nothing_again': 'activity',
  'says_what_their_list_has': 'activity',
  'shares_lines_with_who_was_elsewhere': 'clients',
  'speaks_before_it_has_their_list': 'activity',
  'takes_earlier_runs_for_heard': 'activity',
  'takes_what_it_has_heard': 'activity',
  'tells_a_cursor_of_now': 'clients',
  'tells_a_loss_at_once': 'activity: what is gone',
  'tells_an_older_herald_what_is_lost': 'activity: a jump',
  'tells_clients_nothing_of_what_is_gone': 'clients',
  'tells_no_cursor_at_first': 'clients',
  'tells_nobody_what_it_was_told': 'activity',
  'tells_what_is_gone_too_late': 'activity',
  'walks_back_over_a_loss': 'activity: what is gone',
}
foreach fault, where : stream_faults
  name = where.split(': ')[0]
  story = where.contains(': ') ? where.split(': ')[1] : ''
  test('sim fault ' + fault, find_program('python3'), depends: sims[name], workdir: meson.project_build_root(),
    args: [files('cluster/faulty.py'), files('faults' / fault + '.patch'), 'sim_' + name], env: {'HERALD_STORY': story},
    suite: 'long', timeout: 900)
endforeach
