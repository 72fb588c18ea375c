import type { InputOf } from '../../contract'
import { ScopeError } from '../../core/errors'
import type { ClusterRow } from '../../store/store'
import { keyIfGiven, keyRange, prefixOf, prefixRange, textOfBytes } from '../common/keyBytes'
import { coveredMoment } from '../common/moment'
import { scopeSentence } from '../common/recordedScope'
import { clusterOf, type Scope } from '../common/scope'
import { isMeant, type Members, membersOf } from '../restore/appMembers'
import { planRollback } from '../restore/plainRollback'
import { restoreFile } from '../restore/restoreFile'
import { type Place, placeOfNamespace, readRow, rowsIn, type Then } from '../restore/rowsThen'
import { txnFile, txnScript } from '../restore/txnFile'
import { versionAt } from '../values/value'
import { ndjsonLine, unknownLine } from './exportLines'

export interface Export {
  readonly fileName: string
  readonly mediaType: string
  /** The file in chunks of at most one key each. Keys are read lazily as chunks are consumed. */
  readonly pieces: AsyncGenerator<string>
}

interface Source extends Then {
  /** A label for the file name. */
  readonly what: string
}

/**
 * Exports a key, prefix, namespace or application as it was at one point in history. An invalid request rejects before
 * the first chunk, with NOT_COVERED, NOT_FOUND or BAD_REQUEST. Later writes are not included.
 */
export async function exportKeys(scope: Scope, input: InputOf<'export'>): Promise<Export> {
  const cluster = await clusterOf(scope, input.cluster)
  if (input.format === 'txn' || input.format === 'txn-script') return exportTransaction(scope, cluster, input)
  const source = await sourceOf(scope, cluster, input)
  const isYaml = input.format === 'yaml'
  return {
    fileName: `${fileStem(cluster.name, source)}.${input.format}`,
    mediaType: isYaml ? 'application/yaml; charset=utf-8' : 'application/x-ndjson; charset=utf-8',
    pieces: isYaml ? restoreFile(scope, source, { owned: input.owned === 'true' }) : ndjsonPieces(scope, source),
  }
}

async function exportTransaction(scope: Scope, cluster: ClusterRow, input: InputOf<'export'>): Promise<Export> {
  if (cluster.source !== 'etcd' || input.namespace !== undefined || input.app !== undefined) {
    throw wrong('The txn formats are for plain keys. Use yaml for Kubernetes objects.', 'format')
  }
  const key = onlyKey(input)
  const range = key === null ? prefixRange(prefixOf(input)) : keyRange(key)
  const moment = await coveredMoment(scope, cluster, input.at, { epoch: input.epoch, range })
  // Both ends must be known, or keys that are not recorded yet would count as absent.
  await coveredMoment(scope, cluster, 'now', { range })
  const plan = await planRollback(scope, cluster, { range, to: moment, isOneKey: key !== null })
  const heading = [
    `etcdscope ${scope.version} rollback of cluster ${cluster.name}: review it before use`,
    ...[scopeSentence(cluster, moment.epoch) ?? []].flat(),
  ]
  const isScript = input.format === 'txn-script'
  const text = (isScript ? txnScript : txnFile)(plan, heading)
  return {
    fileName: `${fileStem(cluster.name, { what: nameOf(range.from), moment })}.${isScript ? 'sh' : 'txn'}`,
    mediaType: 'text/plain; charset=utf-8',
    pieces: (async function* () {
      yield text
    })(),
  }
}

const hasPrefixIn = (input: InputOf<'export'>) => input.prefix !== undefined || input.prefixBase64 !== undefined

function onlyKey(input: InputOf<'export'>): Uint8Array | null {
  const key = keyIfGiven(input)
  if (key !== null && hasPrefixIn(input)) throw wrong('Specify either key or prefix, not both.', 'prefix')
  return key
}

async function sourceOf(scope: Scope, cluster: ClusterRow, input: InputOf<'export'>): Promise<Source> {
  const key = onlyKey(input)
  if (input.namespace !== undefined && (key !== null || hasPrefixIn(input))) {
    throw wrong('namespace cannot be combined with key or prefix.', 'namespace')
  }
  if (input.app !== undefined && input.namespace === undefined) {
    throw wrong('namespace is required when app is specified.', 'namespace')
  }
  if (key === null) {
    const prefix = prefixOf(input)
    // Without a prefix, as in a namespace export, the range covers all keys.
    const range = prefixRange(prefix)
    const moment = await coveredMoment(scope, cluster, input.at, { epoch: input.epoch, range })
    if (input.namespace === undefined) {
      return { cluster, moment, places: [range], row: null, app: null, what: nameOf(prefix) }
    }
    const { namespace, app = null } = input
    const places = await placeOfNamespace(scope, cluster, moment, namespace)
    return { cluster, moment, places, row: null, app, what: [namespace, app].filter((one) => one !== null).join('-') }
  }
  const { row, epoch, revision } = await versionAt(scope, cluster, key, input.at, { epoch: input.epoch })
  if (!row || row.op === 'delete') {
    throw new ScopeError('NOT_FOUND', `The key does not exist at revision ${revision}.`, { subject: 'key' })
  }
  return { cluster, moment: { epoch, revision }, places: [], row, app: null, what: nameOf(key) }
}

const wrong = (words: string, subject: string) => new ScopeError('BAD_REQUEST', words, { subject })

async function* ndjsonPieces(scope: Scope, source: Source): AsyncGenerator<string> {
  if (source.row !== null) yield ndjsonLine(source.row)
  const members = await membersOf(scope, source, true)
  for (const place of source.places) yield* linesOf(scope, source, place, members)
}

async function* linesOf(scope: Scope, source: Source, place: Place, members: Members): AsyncGenerator<string> {
  for await (const key of rowsIn(scope, source, place)) {
    const row = await readRow(scope, source, key)
    if (row === null) yield unknownLine(key.key)
    else if (isMeant(row, place, members)) yield ndjsonLine(row)
  }
}

function nameOf(bytes: Uint8Array): string {
  return textOfBytes(bytes) ?? Buffer.from(bytes).toString('hex')
}

/** Builds a name that is safe in any file system and shell, such as `prod-registry-configmaps-shop-r1234`. */
function fileStem(cluster: string, { what, moment }: Pick<Source, 'what' | 'moment'>): string {
  const plain = what.replace(/[^A-Za-z0-9._]+/g, '-').replace(/^[-.]+|[-.]+$/g, '')
  const named = plain === '' ? 'all-keys' : plain.slice(0, 120)
  return `${cluster}-${named}-${moment.epoch === 1 ? '' : `e${moment.epoch}`}r${moment.revision}`
}
