# Shell functions for the sessions of this recording. Each user's password is LOGIN-password.
at=http://127.0.0.1:3781 json='Content-Type: application/json' page='Sec-Fetch-Site: same-origin'
verifier=a-code-verifier-that-has-more-than-43-characters

# Prints the first field NAME of the JSON in FILE, or in standard input.
field() { grep -o "\"$1\":\"\{0,1\}[^\",}]*" $2 | head -1 | sed 's/^[^:]*:"\{0,1\}//'; }
# Hides the values that differ in every run, and the texts for people, whose wording may change.
masked() {
    sed -E 's/"(access_token|refresh_token|id_token|client_secret|challenge|secret|password|cursor|roll|n|uri|user_handle)":"[^"]*"/"\1":"<random>"/g
        s/"(error_description|refused)":"[^"]*"/"\1":"<text>"/; s/"(warnings|qr_code)":\[[^]]*\]/"\1":[]/g
        s/herald_(at|app)_[A-Za-z0-9_-]+/<token>/; s/^[0-9]{16}$/<id>/; s/^[0-9]{16} [-0-9: ]+ /<id> <time> /
        s/(^|")[a-z0-9]{4,5}(-[a-z0-9]{4,5}){1,3}("|$)/\1<code>\3/g'
}
base64url() { basenc --base64url -w0 | tr -d =; }

# --- HTTP
status() { curl -s -o /dev/null -w '%{http_code}\n' "$@"; }
# Prints the response and its status, and saves the response in the file `last`.
ask() { : >last; code=$(curl -s -o last -w '%{http_code}' "$@"); grep . last | masked; echo $code; }
admin() { ask -H "Authorization: Bearer $(cat home/.config/herald/token)" "$@"; }
uuid() { herald lookup $1 --json | field uuid; }
add_token() { mkdir -p home/.config/herald; (umask 077; herald admin token add scripts --data data >home/.config/herald/token); }
# Runs a herald command as the user LOGIN.
as() { login=$1; shift; herald "$@" -u $login --password $login-password; }

# --- Browsers, whose cookies are in LOGIN.jar
browser() { jar=$1.jar; shift; ask -b $jar -c $jar -H "$page" -H "$json" "$@"; }
sign_in() { browser $1 $at/v1/sessions -d "{\"login\":\"$1\",\"password\":\"$1-password\",\"keep\":true${2:+,\"code\":\"$2\"}}"; }
totp() { oathtool --totp --base32 --now=@$(($(date +%s) + ${2:-0})) $(cat $1.totp); }
add_totp() {
    browser $1 $at/v1/challenges -d '{"kind":"totp"}'
    field secret last >$1.totp
    browser $1 $at/v1/identities/$(uuid $1)/credentials -d "{\"kind\":\"totp\",\"challenge\":\"$(field challenge last)\",\"code\":\"$(totp $1)\"}"
}

# --- Passkeys, whose private key is LOGIN.pem and whose ID is the hash of the login
client_data() { printf '{"type":"webauthn.%s","challenge":"%s","origin":"http://localhost:3781"}' $1 $(field challenge last); }
sha256() { openssl dgst -sha256 -binary; }
add_passkey() {
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out $1.pem
    browser $1 $at/v1/challenges -d '{"kind":"passkey"}'
    # The host's hash, the flags, a counter and an AAGUID of zeros, and the ID with its length.
    data=$({ printf localhost | sha256; printf '\105'; head -c 21 /dev/zero; printf '\040'; printf $1 | sha256; } | base64url)
    browser $1 $at/v1/identities/$(uuid $1)/credentials -d "{\"kind\":\"passkey\",\"label\":\"laptop\",\"passkey\":{
        \"id\":\"$(printf $1 | sha256 | base64url)\",\"response\":{\"clientDataJSON\":\"$(client_data create | base64url)\",
        \"authenticatorData\":\"$data\",\"publicKey\":\"$(openssl pkey -in $1.pem -pubout -outform DER | base64url)\"}}}"
}
use_passkey() {
    ask $at/v1/challenges -H "$json" -d '{"kind":"sign_in"}' >/dev/null
    { printf localhost | sha256; printf '\005\0\0\0\0'; } >authenticator
    signature=$({ cat authenticator; client_data get | sha256; } | openssl dgst -sha256 -sign $1.pem | base64url)
    ask $at/v1/sessions -H "$page" -H "$json" -d "{\"passkey\":{\"id\":\"$(printf $1 | sha256 | base64url)\",\"response\":{
        \"clientDataJSON\":\"$(client_data get | base64url)\",\"authenticatorData\":\"$(base64url <authenticator)\",
        \"signature\":\"$signature\",\"userHandle\":\"$(uuid $1 | tr -d - | tr a-f A-F | basenc --base16 -d | base64url)\"}}}"
}

# --- Applications, whose client secret is in APP.secret and whose tokens are in APP.tokens
client() { app=$1 path=$2; shift 2; ask $at/oauth/$path -d client_id=$app $([ -e $app.secret ] && echo -d client_secret=$(cat $app.secret)) "$@"; }
# Prints the address to which the browser of LOGIN is sent when it signs in to APP.
authorize() {
    curl -s -o /dev/null -w '%{redirect_url}\n' -b $2.jar -G $at/oauth/authorize -d response_type=code -d client_id=$1 -d state=xyz \
        -d redirect_uri=https://$1.example.org/callback -d scope=openid+profile+email+groups+stream -d code_challenge_method=S256 \
        -d code_challenge=$(printf $verifier | sha256 | base64url)
}
grant() {
    client $1 token -d grant_type=authorization_code -d redirect_uri=https://$1.example.org/callback -d code_verifier=$verifier \
        -d code=$(authorize $1 $2 | sed 's/.*[?&]code=\([^&]*\).*/\1/')
    cp last $1.tokens
}
refresh() { client $1 token -d grant_type=refresh_token -d refresh_token=$(field refresh_token $1.tokens); cp last $1.tokens; }
bearer() { app=$1; shift; ask -H "Authorization: Bearer $(field access_token $app.tokens)" "$@"; }
