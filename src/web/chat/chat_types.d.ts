// Types of the chat view. This file is only for the type checker and is not served.

// A user as the chat shows them. `uuid` is empty for senders of the public stream who are anonymous or were not looked up.
interface ChatUser {
  uuid: string;
  login: string;
  name: string;
  bot?: true;
  guest?: true;
  avatar?: number;
  created?: number; // milliseconds since 1970
}
interface ChatMember extends ChatUser {
  muted?: boolean;
  moderator?: boolean;
  disabled?: boolean;
  lapsed?: true; // Only an admin's search of the directory has it.
  online?: boolean;
  position?: number;
  status?: UserStatus;
}
interface MemberPage {
  members: ChatMember[];
  next: string | null;
}
type DetailsEvent = import("../herald.js").DetailsEvent;
type HabitEvent = import("../herald.js").HabitEvent;
type UserStatus = import("../herald.js").UserStatus;

// The fields with which the API names a room: `group` for General and groups, and `peer` for direct messages.
interface RoomFields {
  to?: string;
  group?: string;
  with?: string;
  peer?: string;
}

// An entry of GET /v1/read.
interface RoomInfo extends RoomFields {
  name: string;
  avatar?: number;
  read: number;
  last: number;
  unread: number;
  marked?: UnreadMark;
  favorite?: boolean;
  members?: number;
  can_post: boolean;
  muted: boolean;
  moderator: boolean;
  speakers?: string;
  history: boolean;
  past: string;
  max_age: string | null;
  notify?: "all" | "mentions" | "none";
  notify_default?: "all" | "mentions" | "none";
  // A conversation of several users has participants only while it has 3 to 21 members.
  conversation?: true;
  participants?: ChatUser[];
  user_room?: true;
  private?: boolean;
  archived?: boolean;
  temporary?: true;
  topic?: string;
  webhooks?: string[];
  // The names are those of the first few guests, if the user may see the members.
  guests?: { count: number; names: string[] } | null;
  // The other user of this direct conversation is a guest.
  guest?: true;
  // The user blocks the other user of this direct conversation.
  blocked?: true;
}

// What a conversation's entry in the sidebar shows as new. `href` leads to a thread.
interface RoomNews {
  unread: number;
  mentions: number;
  hasActivity: boolean;
  href?: string;
}

// What the dialogs need to know of a room. Both an entry of GET /v1/read and a user room provide it.
// Only a conversation of several users has a `title`, which is shown in place of its name.
type RoomSummary = { uuid: string; name: string; title?: string; isModerator?: boolean } & Pick<
  RoomInfo,
  "to" | "user_room" | "private" | "temporary" | "topic" | "webhooks"
>;
type UserRoom = import("../herald.js").UserRoom;

// The name is spelled as in the message's text.
type MentionedGroup = { uuid: string; name: string };

// A message as the API returns it. Only stored messages have an `id`, and only room messages have an `author`.
interface WireMessage extends RoomFields {
  /** The text of a public message, as the server sent it. */
  json?: string;
  activity: Activity;
  name: [string, number];
  at?: number;
  id?: number;
  author?: string;
  edited_at?: number;
  thread?: number;
  in_room?: true;
  mentioned_groups?: MentionedGroup[];
  // The placeholder of a root has only its ID, time, room and replies.
  deleted?: true;
  replies?: import("../herald.js").Replies;
  reactions?: Reaction[];
  pinned?: boolean;
  saved?: true;
  files?: StoredFile[];
}

type ThreadState = import("../herald.js").ThreadState;
type HabitEvent = import("../herald.js").HabitEvent;
type UnreadMark = import("../herald.js").Mark;
// An entry of GET /v1/threads.
type ThreadEntry = ThreadState & {
  marked?: UnreadMark;
  root: WireMessage | null;
  reply: WireMessage | null;
  replies: { count: number; last: number };
};

type Reaction = import("../herald.js").Reaction;
type StoredFile = import("../herald.js").StoredFile;
// An `updated` event. Its reactions have no `me`.
interface MarksEvent {
  id: number;
  reactions: Reaction[];
  pinned: boolean;
  files?: StoredFile[];
}

// The data of a push notification: the URL fragment to open, the room's key and the message's ID. A test has no room.
interface PushData {
  hash: string;
  room: string;
  // The root, if the notification belongs to a thread and not to the timeline.
  thread?: number;
  id: number;
}
// What the service worker reports to the open tabs about a notification.
type WorkerNews = PushData & { type: "shown" | "clicked" | "stopped" };

interface ChatMessage {
  /** See WireMessage. */
  json?: string;
  // The message's name as a path, such as "log.rooms/1796000704364021".
  key: string;
  // The ID of a stored message, or 0.
  id: number;
  // The ID of the root if the message is a reply in a thread, or 0.
  thread: number;
  // Whether a reply is in the room's timeline too.
  inRoom: boolean;
  groups: MentionedGroup[];
  isDeleted?: true;
  // The sort key: the ID, or the time in microseconds if the message is not stored.
  order: number;
  at: number;
  editedAt: number;
  author: string;
  login: string;
  activity: Activity;
  // The text to show, the activity type (empty for a note), and the claimed actor if that is not the sender.
  text: string;
  kind: string;
  actor: string;
  // The part of the text that can mention users, or null for all of it.
  mentioning: string | null;
  // The same as `text`, but empty in a message that has only files. `text` then describes the files.
  caption: string;
}

// The user's change of a reaction, or of the pin if `emoji` is empty. It is reported to all tabs once it is stored.
interface MarkClick {
  id: number;
  emoji: string;
  // Whether the reaction or the pin is added.
  me: boolean;
  // The reaction's expected count, or 0 for the pin.
  count: number;
}

// An event of the subscription, as the leading tab passes it to all tabs.
type ChatEvent =
  | { type: "message" | "edited"; message: WireMessage }
  | { type: "deleted"; key: string; thread?: number }
  | { type: "read"; marker: RoomFields & { read: number } }
  | { type: "thread"; state: ThreadState }
  | { type: "habit"; habit: HabitEvent }
  | { type: "updated"; marks: MarksEvent }
  | { type: "typing"; notice: RoomFields & { author: string } }
  | ({ type: "reacted" } & MarkClick)
  | { type: "features"; features: string[] }
  | { type: "details"; details: DetailsEvent }
  | { type: "changed" | "missedRooms" | "thawed" | "disconnected" }
  | { type: "missedPublic"; count: number }
  // `resumed` is false for a new subscription, before which events may have been missed. With `since`, the tab has missed no
  // event of a stored message after that ID.
  | { type: "connected"; resumed: boolean; since?: number; session?: Me }
  // The recent messages that the server does not store, for a tab that has just opened.
  | { type: "backlog"; messages: WireMessage[] }
  // A tab shows this message to the user, so it needs no notification.
  | { type: "seen"; key: string }
  | { type: "seenMention"; id: number }
  // The user has cancelled a message, which other tabs of a kept session may hold too.
  | { type: "cancelled"; id: string };

// A message in the outbox. `error` is the reason why the server refused it.
interface PendingMessage {
  // The key of the room or thread.
  room: string;
  // The message by which a reply names its thread. It is undefined until the first attempt.
  via?: number;
  inRoom?: boolean;
  // Whether the text may still have full names and emoji codes to convert.
  isRaw?: boolean;
  activity: Activity;
  state: "queued" | "sent" | "failed" | "cancelled";
  error?: string;
  // Whether the room has no history. A failed message without an `error` was restored in such a room.
  liveOnly?: boolean;
  // The room's newest ID before the first attempt. It is undefined until then.
  after?: number;
  // The message's key, once the server is known to have the message.
  key?: string;
  cancelledAt?: number;
  // The files to attach. The list is empty while they are uploading.
  files?: UploadRecord[];
}

// What survives a reload of a file that the user has added to a message.
interface UploadRecord {
  name: string;
  size: number;
  mediaType: string;
  // Only an image, or a video with a preview, has dimensions.
  width?: number;
  height?: number;
  // Whether the file is a picture or a video whose metadata has not been removed.
  hasMetadata?: boolean;
  // The IDs of the file and of its preview, if it has one. The list is empty until both are complete.
  ids: string[];
}

// A file of a message as the page shows it. `preview` is the file that stands in for an image in the timeline.
interface ShownFile extends StoredFile {
  isImage: boolean;
  // The element that plays the file.
  tag?: "video" | "audio";
  preview?: StoredFile;
  width?: number;
  height?: number;
}

type Room = import("./chat_room.js").Room;
type ChatThread = import("./chat_thread.js").Thread;
type ChatState = import("./chat_state.js").ChatState;
type Members = import("./chat_members.js").Members;
type People = import("./chat_people.js").People;
type Outbox = import("./chat_outbox.js").Outbox;
type Attachments = import("./chat_attachments.js").Attachments;

// The actions that the parts of the chat view offer to the user. Each Conversation implements them.
interface ChatActions {
  showProfile: (user: ChatUser, click: MouseEvent) => void;
  quote: (message: ChatMessage) => void;
  openThread: (root: number, id?: number) => void;
  replyInThread: (message: ChatMessage) => void;
  edit: (message: ChatMessage) => void;
  remove: (message: ChatMessage) => void;
  // Moves an unsent message back to the composer.
  takeBack: (pending: PendingMessage) => void;
}
