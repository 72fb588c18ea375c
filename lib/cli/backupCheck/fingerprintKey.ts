import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { existingFingerprintKey } from '../../runtime/dataFolder'
import { readSettings } from '../../runtime/readSettings'
import type { Source } from '../source/source'

/** The key file on this machine belongs to the local database, and not to a server. */
export function fingerprintKeyOf({ server }: Source, env: NodeJS.ProcessEnv) {
  const { settings } = readSettings(env)
  const hasKey = settings.fingerprintKey !== null || (!server && existsSync(join(settings.dataDir, 'fingerprint.key')))
  return hasKey ? existingFingerprintKey(settings, { isRequired: true }) : null
}
