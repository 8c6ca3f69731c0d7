# Shell functions for the sessions of this recording, in addition to those of the releases before it.
. "$RELEASE/../d1793ab4/functions.sh"

logins() { herald user list --json | field_of_each login | sort | xargs; }
field_of_each() { sed -n "s/.*\"$1\":\"\([^\"]*\)\".*/\1/p"; }
# Prints the exit status of a site file that lists LOGIN.
apply_user() { echo "users: {$1: {name: User $1}}" | herald apply - --data data >/dev/null; echo "apply $1: $?"; }
# Prints the exit status of an import of the exported line in LOGIN.jsonl.
import_user() { herald user import $1.jsonl >/dev/null; echo "import $1: $?"; }
# Prints the logins that the application wiki finds with an LDAP filter, in the order of the response.
search_users() {
    found=$(ldapsearch -xLLL -H ldap://127.0.0.1:3890 -D cn=wiki,ou=apps,dc=herald -w "$(cat wiki.secret)" -b dc=herald "$1" uid)
    echo "$1:" $(echo "$found" | sed -n 's/^uid: //p')
}
