import { userInfo } from 'node:os'

/** Returns the OS user name, or else the user ID. A container can run under a user ID that has no name. */
export function accountName(): string {
  try {
    return userInfo().username
  } catch {
    return `uid ${process.getuid?.()}`
  }
}
