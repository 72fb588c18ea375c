import { isJsonObject } from '../../core/json/jsonObject'
import { prefixRange } from '../../core/text/keyBytes'
import type { Facts, ReadObject } from '../../doctor/facts'
import type { MemberConnection } from '../../etcd'
import { presentValue, storagePrefix } from '../../kubernetes'
import { encryptionOf } from '../../kubernetes/decode/encryptionAtRest'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import { deadlineMs, orNothing, type SurveyContext } from './surveyContext'

/** Reads a few keys, to learn whether Kubernetes uses this etcd, which distribution it is, and how it stores Secrets. */

const examinedSecrets = 20

export async function surveyKeyspace(
  connection: MemberConnection,
  members: Parameters<SurveyContext['recognize']>[1],
  { settings, signal, recognize }: SurveyContext,
): Promise<Partial<Facts>> {
  const read = (prefix: string, limit: number) => {
    const { from, to } = prefixRange(prefix)
    return connection.range(
      { key: from, rangeEnd: to, limit: BigInt(limit), serializable: true },
      { deadlineMs, signal },
    )
  }
  for (const prefix of keyPrefixes(settings.kubernetesPrefixes)) {
    if ((await read(`${prefix}namespaces/`, 1)).count === 0n) continue
    const readObject: ReadObject = async (resource) => {
      const [first] = (await orNothing(read(storagePrefix(prefix, resource), 1)))?.kvs ?? []
      const shown = first?.value && presentValue(first.key, first.value, first.modRevision)
      return shown?.encoding === 'kubernetes' && isJsonObject(shown.object) ? shown.object : undefined
    }
    const [{ kvs, count }, installed] = await Promise.all([
      read(`${prefix}secrets/`, examinedSecrets),
      recognize(readObject, members),
    ])
    // The values of the Secrets are only tested for the header of an encrypted value, and are not kept.
    const plain = kvs.filter(({ value }) => value !== null && encryptionOf(value) === null).length
    const verdict = plain === 0 ? 'none is' : plain === 1 ? '1 is' : `${plain} are`
    const evidence = `In a sample of ${kvs.length} out of ${count} Secrets, ${verdict} stored without encryption.`
    return { ...installed, isKubernetes: true, secrets: kvs.length > 0 ? { arePlain: plain > 0, evidence } : undefined }
  }
  return { ...(await recognize(async () => undefined, members)), isKubernetes: false }
}
