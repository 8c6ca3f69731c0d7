# Shell functions for the sessions of this recording, in addition to those of the releases before it.
. "$RELEASE/../7c1c9cca/functions.sh"

# Starts the server of made.session for one step.
serve_recorded() {
    serve --name recorded --address http://localhost:3781 --max-message 2KiB --reel-segment-size 16KiB --backup-dir '' \
        --provider http://127.0.0.1:9100 --provider-client-id herald --provider-secret-file provider.secret --provider-require everybody
}
# Signs SUBJECT in at the provider, and saves the proof in the file `last`.
prove() {
    python3 "$RELEASE/provider.py" >/dev/null 2>&1 & provider=$!
    await curl -sf http://127.0.0.1:9100; await curl -sf $at/v1/challenges --json '{"kind":"provider"}' -o challenge
    ask $at/v1/proofs --json "{\"challenge\":\"$(field challenge challenge)\",\"state\":\"$(parameter state)\",
        \"code\":\"$1.$(parameter nonce)\"}" | sed -E 's/"proof":"[^"]*"/"proof":"<varies>"/'
    kill $provider; wait $provider 2>/dev/null; true
}
parameter() { field location challenge | sed "s/.*[?&]$1=\([^&]*\).*/\1/"; }
# Prints the exit status of a site file with a token whose secret is in revoked.secret.
apply_token() { echo 'tokens: {old: {scope: [metrics], token-secret-file: revoked.secret}}' | herald apply - --data data >/dev/null; echo "apply: $?"; }
