export const minuteMs = 60_000
export const hourMs = 60 * minuteMs
/** A day of 24 hours. A calendar day in a time zone can be shorter or longer. */
export const dayMs = 24 * hourMs
