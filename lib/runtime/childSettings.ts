import { pluginCredentials } from '../apiserver/pluginCredentials'
import { reloadedSettings } from '../config/changedSettings'
import type { Settings } from '../config/settings'
import { announceCommit } from '../store/commits'
import type { ChildContext } from './childEntry'
import { settingsFrom } from './configuration'
import { configureMessage, jobCommitMessage } from './messages'

export interface ChildSettings {
  readonly settings: Settings
  /** Waits until the demo is ready. Returns null if this child is stopped first. */
  demoEndpoints(): Promise<readonly string[] | null>
  /** Calls `apply` after each reload. Resolves when the process receives a request to stop. */
  follow(apply: (settings: Settings) => void): Promise<void>
}

function accept(message: unknown) {
  const parsed = configureMessage.parse(message)
  for (const [key, credential] of parsed.pluginCredentials ?? [])
    if (!pluginCredentials.has(key)) pluginCredentials.set(key, credential)
  return parsed
}

/** Returns the next message with settings. The commits that the parent reports before it are announced in this process. */
async function nextSettingsMessage(child: ChildContext): Promise<unknown> {
  for (;;) {
    const message = await child.nextMessage()
    const commit = jobCommitMessage.safeParse(message)
    if (!commit.success) return message
    announceCommit([commit.data.committed])
  }
}

/** Waits for the settings from the main process. Returns null if this child is stopped before they arrive. */
export async function receiveSettings(child: ChildContext): Promise<ChildSettings | null> {
  const nextMessage = () => nextSettingsMessage(child)
  const first = await nextMessage()
  if (first === null) return null
  const { started, reloaded, demoEndpoints } = accept(first)
  let settings = await settingsFrom(started)
  if (reloaded !== null) settings = reloadedSettings(settings, await settingsFrom(reloaded))
  return {
    settings,
    async demoEndpoints() {
      let endpoints = demoEndpoints
      while (endpoints === null) {
        const message = await nextMessage()
        if (message === null) return null
        endpoints = accept(message).demoEndpoints
      }
      return endpoints
    },
    async follow(apply) {
      for (let message = await nextMessage(); message !== null; message = await nextMessage()) {
        settings = reloadedSettings(settings, await settingsFrom(accept(message).reloaded ?? started))
        apply(settings)
      }
    },
  }
}
