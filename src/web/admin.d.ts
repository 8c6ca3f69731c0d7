// Types of the admin pages. This file is only for the type checker and is not served.

// API responses (docs/openapi.yaml).
interface Person { email_verified?: true; has_password?: boolean; moderator?: true }
interface Server { subscribers?: number }
interface Read { updated: number; without_password: string[] }

// A user who gets a password or an invitation link. `tag` is the ETag with which the account was read.
interface Recipient extends Person { tag: string }
// One slip of a printed handout. `secret` is the password or the link, and `until` is the link's expiry.
interface Slip { user: Recipient; secret: string; until?: string }

// An item of a batch that could not be processed.
interface Failure<Item> { item: Item; why: Error }
