// Types of the admin pages. This file is only for the type checker and is not served.

// API responses (docs/openapi.yaml).
interface Person {
  email_verified?: true;
  has_password?: boolean;
  moderator?: true;
  job_title?: string;
  first_name?: string;
  last_name?: string;
  last_active?: string | null;
  not_active_since?: string;
  second_factors?: string[];
  expires_at?: string;
  provider_subject?: string;
  provider_issuer?: string;
  other_provider?: string;
  lapses_at?: string;
  lapsed?: true;
}
interface AccessItem {
  kind: string;
  remains: boolean;
  title: string;
  names: string[];
  advice?: string;
  command?: string;
}
interface AdminToken {
  id: string;
  label: string;
  scopes?: string[];
  created_at: string;
  expires_at?: string;
}
interface Server {
  subscribers?: number;
}
// A server outside the cluster. `via` is the name of the server through which it is reached, if it has no direct link.
interface FederatedServer extends Server {
  link: "parent" | "child" | "indirect";
  via: string;
  lostAt?: number;
}
// What the Servers page shows. `own` is the server that responded.
interface Topology {
  own: Server;
  servers: Server[];
  cluster: Cluster | null;
  federated: FederatedServer[];
}
interface ServerEvent {
  text: string;
  isBad?: boolean;
}
interface Read {
  updated: number;
  changed: number;
  left: number;
  new_groups: string[];
  missing?: number;
  first_missing?: string[];
  without_password: string[];
  trouble_code?: string;
}
interface Line {
  code?: string;
}

interface ListedProblem {
  name: string;
  severity: "problem" | "notice";
  summary: string;
  cause: string;
  remedy: string;
  since: string;
  node?: string;
}
interface ServerStatus {
  private: boolean;
  history: { bytes: number; limit: number; quota?: number; expired?: number };
  backup?: { directory: string; last: string | null; next: string | null };
  provider?: { connected: number; lapsed: number; next_lapse?: string };
  problems: ListedProblem[];
}
interface Logins {
  count: number;
  logins: string[];
}
interface Privacy {
  private: boolean;
  self_registered: Logins;
  unknown_origin: Logins;
  federation: string[];
}

// The search and the filters of the Users page, as parameters of the API. `inactive` can also be "never".
type UserCriteria = Record<"begins" | "group" | "status" | "app" | "inactive" | "without", string>;

// A user who gets a password or an invitation link. `tag` is the ETag with which the account was read.
interface Recipient extends Person {
  tag: string;
}
// One slip of a printed handout. `secret` is the password or the link, and `until` is the link's expiry.
interface Slip {
  user: Recipient;
  secret: string;
  until?: string;
}

interface SignupLink {
  id: string;
  state: "active" | "used_up" | "expired" | "ended";
  groups: { uuid: string; name: string }[];
  guest?: true;
  rooms?: { uuid: string; name: string; private: boolean }[];
  uses: number;
  used: number;
  approve: boolean | null;
  needs_approval: boolean;
  created_at: string;
  expires_at: string;
}
interface SignupRequest extends Omit<Person, "uuid" | "groups"> {
  id: string;
  groups: SignupLink["groups"];
  rooms?: SignupLink["rooms"];
}

// The name and ID of a Unix account or group, and an account's home and shell.
type UnixEntry = Record<string, string | number> & { warning?: string };

// An item of a batch that could not be processed.
interface Failure<Item> {
  item: Item;
  why: Error;
}

// An application that signs users in with OpenID Connect, LDAP or forward authentication.
interface Webhook {
  name: string;
  direction: "incoming" | "outgoing";
  // The room and the bot are null once they are deleted.
  to?: string | null;
  as?: string | null;
  // The room's UUID.
  group?: string;
  failing_since?: string;
  skipped?: number;
  skipped_at?: string;
  accounts?: true;
  url?: string;
  secret?: string;
  created_at: string;
  paused: boolean;
  error: string | null;
}

interface App {
  name: string;
  client_id: string;
  issuer: string;
  redirect_uris: string[];
  after_logout_uris: string[];
  backchannel_logout_uri?: string;
  groups: string[];
  account: string | null;
  everyone: boolean;
  public: boolean;
  stream: boolean;
  rooms?: string[];
  directory: boolean;
  require_pkce: boolean;
  groups_from_rules?: true;
  allow_http: boolean;
  second_factor: boolean;
  app_passwords?: boolean;
  unix?: boolean;
  forward?: string;
  allow_origin?: string[];
  display_name?: string;
  url?: string;
  scopes?: string[];
  claims?: ClaimRule[];
  bind_dn?: string;
  ldap_base?: string;
  ldap_url?: string;
  client_secret?: string;
  warnings: string[];
}
type AppType = "web" | "public" | "forward" | "directory" | "unix" | "bot";
// A rule has either `value` or `from`.
interface ClaimRule {
  name: string;
  value?: unknown;
  from?: string;
  group?: string;
}
// The control for one field of an application. `show` gets undefined for a field that is not set.
interface AppControl {
  whole: HTMLElement;
  read: () => unknown;
  show: (value: any) => void;
}
interface SigningKey {
  kid: string;
  signs_from: string;
  withdrawn_at: string | null;
  current: boolean;
}
// A user's sign-in to an application.
interface Grant {
  id: string;
  app: string;
  display_name?: string;
  address: string;
  since: string;
}

// The controls of a form that edits a record. Fields and values are those of the API.
interface FormControls {
  // The name of each field in an error message.
  names: Record<string, string>;
  read: () => Record<string, any>;
  // Sets a field's control to the record's current value.
  show: (field: string) => void;
  // Fields that the server interprets together, so that an edit of one sends all of them.
  linked?: string[];
  // The lists for which an empty array differs from no value.
  nullable?: string[];
}

// The value and the label of an option in a drop-down list.
type Choice = [string, string];
