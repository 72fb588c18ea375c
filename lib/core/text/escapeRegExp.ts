/** Escapes only the special characters, so that RE2 accepts the result too and a user can read it. */
export const escapeRegExp = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
