// What several files of the page know by name. Only for who checks them: no browser sees this.
type Herald = import("./herald.js").Herald;
type Heard = import("./herald.js").Heard;
type Word = import("./herald.js").Word;
type Activity = import("./herald.js").Activity;
type Me = import("./herald.js").Me;
type Refused = import("./herald.js").Refused;

// What each tab is given, and gives.
interface Page {
  herald: Herald;
  about: { name: string; version: string; registration: string; anonymous: string; max_message: number; has_admin: boolean };
  signIn: () => void;
  signOut: () => Promise<void>;
}
type About = Page["about"];
type Tab = (root: HTMLElement, page: Page) => Opened;
interface Opened {
  shown?: (query: URLSearchParams) => void; // each time it comes into view
  close?: () => void;
}

// What an element has in it; what is empty is left out.
type Content = (Node | string | false | 0 | null | undefined)[];

// More: properties of the input.
type Field = { name: string; label: string; hint?: string } & Record<string, any>;

// What the server answers (docs/openapi.yaml).
interface Session { id: string; client: string; address: string; since: string; self: boolean }
interface Group { uuid: string; name: string; members: number; speakers?: string; muted?: true }
interface Person {
  uuid: string; login: string; name: string; email?: string; admin?: true; disabled?: true; muted?: true; groups?: string[];
  created_at: string; created_from: string;
}
interface Setting { key: string; version: number; size: number; modified_at: string }
interface Server { id: string; parent: string; name: string; state: string; address: string; clients: number; version: string }
interface Member { name: string; role: string; state: string; address: string; lag_ms: number; trouble?: string }
interface Cluster { coordinator: string; members: Member[]; trouble?: string }

// Of a list of people in a file.
interface Line { line: number; login: string; why: string }
interface Read {
  separator?: string; columns: { name: string; is?: string }[]; first: any[];
  made: number; present: number; refused: number; no_password: number; lines: Line[]; next: string | null; trouble?: string;
  disabled: number; joined: number; notes: Line[];
}
interface Step { [number: string]: number } // `at`, and what GET /v1/load names

// A line of the stream, or a rule between lines; then `login` is empty.
interface Row {
  item: HTMLLIElement; login: string; as: string; kind: string;
  said: { text: string; at: number; name: string }[]; // the latest first: a device that repeats itself has one line
}

// A shared text. `bytes`: null if there is none; `text`: null if it is no text.
interface Stored { bytes: BlobPart | null; text: string | null; tag: string }
