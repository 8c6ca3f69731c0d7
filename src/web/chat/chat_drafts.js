// The drafts of rooms and threads. In a kept session, all tabs share them, and they survive closing the tabs.
import { threadOf } from "./chat_room.js";
import { lastingStorage } from "../session.js";

/**
 * @typedef {object} Draft
 * @property {string} text
 * @property {boolean} [inRoom] The user's choice of "Also send to the room".
 * @property {{id: number, author: string, login?: string, excerpt: string}} [reply]
 * @property {{message: ChatMessage, text: string}} [edit] An unfinished edit.
 */

/**
 * @param {SessionClient} herald @param {{key: string}} place A room or thread.
 * @returns {{get: () => Draft | null, set: (draft: Draft | null) => void}}
 */
export const draftOf = (herald, { key }) => lastingStorage(herald, `draft ${key}`);

// Returns the keys of the rooms and threads that have a draft.
/** @param {SessionClient} herald */
export const draftKeys = ({ me }) =>
  [sessionStorage, localStorage].flatMap(Object.keys).flatMap((key) => key.split(`${me?.uuid} draft `)[1] ?? []);

// Returns the IDs of the roots whose threads have a draft. The room's own draft has the ID 0.
/** @param {ChatState} state @param {Room} room */
export const draftsIn = ({ herald }, room) =>
  draftKeys(herald)
    .filter((key) => key.split("&")[0] === room.key)
    .map(threadOf)
    .sort();
