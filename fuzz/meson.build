# Fuzzers (libFuzzer, with the address and undefined behaviour sanitizers):
#
#     CC=clang meson setup FOLDER -Dfuzz=true && ninja -C FOLDER
#     mkdir NEW && FOLDER/fuzz/fuzz_NAME -max_total_time=60 NEW fuzz/corpus/NAME
#     FOLDER/fuzz/fuzz_NAME -set_cover_merge=1 -max_len=200 fuzz/corpus/NAME NEW    (keep what is small)
#     FOLDER/fuzz/fuzz_NAME FILE                                                    (replay one input)
#
# A row: the name (NAME.c and corpus/NAME here) and the floor it needs.
fuzzers = [
  ['app_settings', wire],
  ['app_uri', wire],
  ['backup', store],
  ['change', wire],
  ['client', client],
  ['configuration', daemon],
  ['csv', cli],
  ['display', cli],
  ['download', http],
  ['emoji', base],
  ['etcd', etcd],
  ['expiry_date', base],
  ['foreign', wire],
  ['frame', wire],
  ['http', http],
  ['ldap_dn', ldap],
  ['ldap_filter', ldap],
  ['ldap_message', ldap],
  ['ldap_search', ldap],
  ['link', tree],
  ['markdown', render],
  ['mattermost', cli],
  ['message', wire],
  ['message_search', http],
  ['mime', wire],
  ['oauth_claims', oauth],
  ['oauth_form', oauth],
  ['oauth_forward', oauth],
  ['oauth_token', oauth],
  ['proxy', net],
  ['room_cursor', stream],
  ['rooms_file', stream],
  ['session', stream],
  ['short_password', wire],
  ['since', wire],
  ['slack_message', render],
  ['ssh_key', wire],
  ['tls', net_tls],
  ['tls_link', net_tls],
  ['token', cluster],
  ['upstream_discovery', upstream],
  ['upstream_tokens', upstream],
  ['upstream_userinfo', upstream],
  ['user_search', store],
  ['webauthn', auth],
  ['webhook', http],
  ['workbook', lists],
]

# Without -Dfuzz=true, the libraries report no coverage, so the programs are good only for replaying inputs.
fuzz_args = ['-fsanitize=fuzzer']
foreach row : fuzzers
  executable('fuzz_' + row[0], row[0] + '.c', dependencies: [row[1]], c_args: fuzz_args + quick_compile, link_args: fuzz_args,
    build_by_default: get_option('fuzz'))
endforeach
