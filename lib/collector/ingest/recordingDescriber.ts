import { createDescriber, type Describer } from '../../applications'
import type { DescriberOptions } from '../../applications/redactor'
import { defaultsInUse } from '../../core/cluster/redactionRule'
import type { Log } from '../../core/log'
import { earlierCredentialsAdvice } from '../../format/earlierCredentials'
import { checkOfKey, keyForDatabase } from '../../kubernetes/redact/fingerprintKey'
import type { ClusterRef, StoreWriter } from '../../store'
import { createSeals } from '../../store/value/seal'

export interface RecordingOptions extends DescriberOptions {
  /** The key under which guessed credentials are sealed. */
  readonly secretKey: Uint8Array
}

/** Creates the describer of changes that are stored in this cluster's history. */
export async function createRecordingDescriber(
  writer: StoreWriter,
  cluster: ClusterRef,
  { secretKey, ...options }: RecordingOptions,
  log?: Log,
): Promise<Describer> {
  const { first } = await writer.noteFingerprintKey(checkOfKey(options.fingerprintKey))
  if (await writer.noteDefaults(cluster, defaultsInUse(options.redact)))
    log?.(earlierCredentialsAdvice.join(''), 'warn')
  const fingerprintKey = keyForDatabase(options.fingerprintKey, first)
  return createDescriber({ ...options, fingerprintKey }, createSeals([secretKey], cluster.id).seal)
}
