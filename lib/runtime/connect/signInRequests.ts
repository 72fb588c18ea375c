import { watchFile } from 'node:fs'
import { utimes } from 'node:fs/promises'
import { instancePath } from './runningInstance'

/**
 * Tells the collector that a user is present, so that a failing credential plugin is worth another run. The signal is
 * the modification time of a file, because `connect` has no other channel to a running dashboard.
 */
export async function requestSignIn(dataDir: string): Promise<void> {
  const now = new Date()
  // The file is missing if no dashboard is running.
  await utimes(instancePath(dataDir), now, now).catch(() => undefined)
}

export function onSignInRequest(dataDir: string, listener: () => void): void {
  watchFile(instancePath(dataDir), { persistent: false, interval: 1_000 }, listener)
}
