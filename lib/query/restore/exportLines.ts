import type { Caveat, RetentionHorizon } from '../../contract'
import { stringifyExactJson } from '../../core/json/exactJson'
import { isEqualJson } from '../../core/json/isEqualJson'
import { keyFieldsOf } from '../../core/text/keyBytes'
import { printYaml } from '../../core/text/printYaml'
import { kubectl, unknownContext } from '../../format/clusterCommands'
import { manifestOf } from '../../history/common/recordedObject'
import { entriesOf, secretMetadataOf, storedFingerprintOf } from '../../history/values/entriesOf'
import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { presentValue } from '../../kubernetes/decode/presentValue'
import { isSecretType } from '../../kubernetes/redact/embeddedSecrets'
import { isHelmReleaseType } from '../../kubernetes/redact/secretMetadata'
import { volumeRemarks } from '../../kubernetes/restore/boundFields'
import { needsRecreation } from '../../kubernetes/restore/immutableFields'
import { keepRedacted } from '../../kubernetes/restore/keepRedacted'
import { hasUndecodedField, obstaclesOf } from '../../kubernetes/restore/obstacles'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import type { ValueRow } from '../../store/store'

/**
 * Pure functions that format a key's value for an NDJSON or YAML export. Both show only a Secret's fingerprints and
 * lengths. The YAML has no document for a Secret, because applying one would overwrite the real data with nothing.
 */

/** Formats a key as recorded, as one NDJSON line that includes the newline. */
export function ndjsonLine(row: ValueRow, containsCredentials = false): string {
  const line = {
    ...keyFieldsOf(row.key),
    modRevision: String(row.revision),
    createRevision: String(row.createRevision),
    version: String(row.version),
    leaseId: row.leaseId === 0n ? null : String(BigInt.asUintN(64, row.leaseId)),
    ...(row.isApproximate && { approximate: true }),
    ...(containsCredentials && { containsCredentials }),
    ...contentOf(row),
  }
  return `${stringifyExactJson(line)}\n`
}

function contentOf(row: ValueRow): Record<string, unknown> {
  if (row.value === null) {
    return { redacted: { fingerprint: storedFingerprintOf(row), valueBytes: row.valueBytes, entries: entriesOf(row) } }
  }
  const presented = presentValue(row.key, row.value, row.revision)
  if (presented.encoding === 'kubernetes') return { object: presented.object }
  // JSON is exported as text, which preserves 64-bit numbers, key order and whitespace.
  if (presented.text !== undefined) return { text: presented.text }
  return { base64: Buffer.from(row.value).toString('base64') }
}

export interface YamlPart {
  readonly text: string
  readonly kind: 'object' | 'withheld' | 'other' | 'leftOut'
  /** The object that kubectl applies. Absent if the text has only comments. */
  readonly document?: JsonObject
  /** True if the text has a commented-out object that the user can complete. */
  readonly needsCompletion?: boolean
  /** The commented-out object. A patch can restore its complete fields, and then has these remarks. */
  readonly incomplete?: { readonly document: JsonObject; readonly remarks: readonly string[] }
  /** What the user must know or do before applying the file. */
  readonly remarks?: readonly string[]
}

/**
 * Returns a YAML document, or a comment that explains why there is none. `live` is the current state of the key. If
 * `owned` is true, objects that a controller would re-create are exported too. `undone` replaces the row's object.
 */
export function restorePart(
  row: ValueRow,
  live: { readonly isExisting: boolean; readonly object: JsonObject | null },
  owned: boolean,
  target = unknownContext,
  undone?: JsonObject,
): YamlPart {
  const at = `revision ${row.revision}${undone ? ' and the later edits' : ''}`
  if (row.value === null) return redactedPart(row, at, live.isExisting)
  const presented = presentValue(row.key, row.value, row.revision)
  const recorded =
    undone ?? (presented.encoding === 'kubernetes' && isJsonObject(presented.object) ? presented.object : null)
  if (recorded !== null && isSecretType(recorded)) return redactedPart(row, at, live.isExisting, 'Secret')
  const restorable = recorded && restorableObject(recorded, live.object)
  if (!restorable) {
    const isOverLimit = presented.encoding === 'text' && presented.note !== null
    const other = isOverLimit ? 'too large or too deeply nested' : 'not a Kubernetes object'
    const what = presented.encoding === 'encrypted' ? 'encrypted' : other
    return {
      kind: 'other',
      remarks: [`${what}, so it is not restored`],
      text: comment(
        `${keyText(row.key)}, ${at}: ${what}, use ${presented.encoding === 'encrypted' ? 'ndjson' : 'txn or ndjson'}`,
      ),
    }
  }
  const { object, leftOut } = restorable
  if (leftOut !== null && !owned) {
    return { kind: 'leftOut', text: comment(`left out: ${keyText(row.key)}, ${at}: ${leftOut}`) }
  }
  const rerun = row.isApproximate && !live.isExisting && canFinish(recorded) ? [rerunRemark] : []
  if (rerun.length > 0 && !owned) {
    const text = comment(`left out: ${keyText(row.key)}, ${at}: ${rerunRemark}`)
    return { kind: 'leftOut', text, remarks: [`left out, because ${rerunRemark}`] }
  }
  const remarks = [...rerun, ...restorable.remarks, ...volumeRemarks(recorded, live.object, kubectl(target).text)]
  const comments = [`${keyText(row.key)}, ${at}`, ...remarks, ...(leftOut === null ? [] : [leftOut])]
  const obstacles = obstaclesOf(object)
  if (obstacles.length === 0) {
    const note = presented.note === null ? [] : ['some bytes cannot be decoded and are not in this document']
    return {
      kind: 'object',
      text: `---\n${[...comments, ...note].map(comment).join('')}${printYaml(object)}`,
      document: object,
      remarks: [...remarks, ...note],
    }
  }
  // The object is commented out, so that a placeholder or an incomplete object is never applied by accident.
  const lines = [
    ...comments,
    ...(hasSameRedactedValues(object, live.object) ? unchangedNotes : obstacles),
    ...(row.isSealed ? [unsealHint] : []),
    '---',
    ...printYaml(object).trimEnd().split('\n'),
  ]
  const incomplete = { document: object, remarks }
  return { kind: 'withheld', text: lines.map(comment).join(''), needsCompletion: true, incomplete, remarks: obstacles }
}

/**
 * Adds a precondition to a part's document, so that `replace` fails after any other write. For a deleted object, pass
 * the revision that is restored: `create` ignores it, and `replace` cannot overwrite a later object of that name.
 */
export function pinnedText({ text, document, needsCompletion }: YamlPart, revision: bigint): string {
  if (needsCompletion) return text.replace('\n# metadata:\n', `$&#   resourceVersion: "${revision}"\n`)
  if (document === undefined) return text
  return text.replace('\nmetadata:\n', `$&  resourceVersion: "${revision}"\n`)
}

/** Whether the existing object has the same redacted values, so that a patch need not write any of them. */
function hasSameRedactedValues(object: JsonObject, live: JsonObject | null): boolean {
  if (live === null || needsRecreation(object, live) || hasUndecodedField(object)) return false
  return isEqualJson(keepRedacted(object, manifestOf(live)), object)
}

const unchangedNotes = [
  'the redacted values have not changed, so if etcdscope rollback prints a patch for this object, that is all it needs',
  'to apply this document instead, fill them in and uncomment it',
]
const unsealHint = 'the sealed credentials need etcdscope export --unseal and the admin role'
const rerunRemark = 'retention removed its status, so it may have finished and would run again if restored'

const canFinish = ({ kind, spec }: JsonObject) =>
  kind === 'Job' || (kind === 'Pod' && isJsonObject(spec) && (spec.restartPolicy ?? 'Always') !== 'Always')

/** Lists a key whose version was removed by retention, so that it is not mistaken for a key that did not exist. */
export function unknownLine(key: Uint8Array): string {
  return `${JSON.stringify({ ...keyFieldsOf(key), unknown: 'removed by retention' })}\n`
}

export function uncertainLine(key: Uint8Array): string {
  return `${JSON.stringify({ ...keyFieldsOf(key), unknown: 'changed around this time, and not observed' })}\n`
}

/** Stands for the keys under a prefix whose whole history has expired. It has the fields of `unknownLine`. */
export function thinnedLine(prefix: Uint8Array, thinned: readonly RetentionHorizon[]): string {
  return `${JSON.stringify({ ...keyFieldsOf(prefix), unknown: 'keys may be missing because retention removed changes', thinned })}\n`
}

/** Ends an export whose caveats came too late for its header. In NDJSON, it has the fields of `unknownLine`. */
export function caveatLines(caveats: readonly Caveat[], format: string): string {
  if (format !== 'ndjson' || caveats.length === 0) return caveats.map(({ text }) => comment(`caveat: ${text}`)).join('')
  return `${JSON.stringify({ ...keyFieldsOf(new Uint8Array()), unknown: 'the export has caveats', caveats })}\n`
}

export function unknownPart(key: Uint8Array): YamlPart {
  return {
    kind: 'other',
    text: comment(`${keyText(key)}: removed by retention, its state at this revision is unknown`),
  }
}

/** Describes a redacted value. Callers pass `kind` if the value itself shows that it is a Secret. */
function redactedPart(
  row: ValueRow,
  at: string,
  isExisting: boolean,
  kind = row.resource === 'secrets' ? 'Secret' : 'redacted value',
): YamlPart {
  const named =
    row.name === null ? keyText(row.key) : [row.namespace, row.name].filter((part) => part !== null).join('/')
  const resource = kind === 'Secret' || row.resource === null ? '' : `of ${row.resource} `
  const fingerprint = storedFingerprintOf(row)
  const known = fingerprint === '' ? '' : `, fingerprint ${fingerprint}`
  const template = isExisting || kind !== 'Secret' || row.name === null ? '' : secretToFillIn(row, row.name)
  const needsCompletion = template.includes(comment('---'))
  const reason = row.isMasked ? 'a redaction rule hides its data' : 'its data is not stored'
  return {
    kind: 'withheld',
    text: comment(`${kind} ${resource}${named}, ${at}${known}: ${reason}, nothing to apply`) + template,
    needsCompletion,
    remarks: [`${reason}, so ${needsCompletion ? 'complete and uncomment it in the file' : 'it is not restored'}`],
  }
}

/** Advice by Secret type, for Secrets whose values a tool generates and a user cannot fill in. */
function generatedSecretAdvice(type: string | undefined, name: string): string | null {
  if (type === undefined ? name.startsWith('sh.helm.release.v1.') : isHelmReleaseType(type))
    return "this is Helm's release history, which cannot be filled in: install the release again with Helm after the rollback"
  return type === 'bootstrap.kubernetes.io/token'
    ? 'this is a bootstrap token: run kubeadm token create for a new one'
    : null
}

/** Returns a template for re-creating a deleted Secret. It is commented out, so placeholders are never applied. */
function secretToFillIn(row: ValueRow, name: string): string {
  const secret = secretMetadataOf(row)
  const generated = generatedSecretAdvice(secret?.type, name)
  if (generated !== null) return comment(generated)
  const isToken = secret?.type === 'kubernetes.io/service-account-token'
  const metadata = { name, ...(row.namespace === null ? {} : { namespace: row.namespace }), ...secret?.metadata }
  const stringData = isToken
    ? undefined
    : Object.fromEntries((entriesOf(row) ?? []).map((entry) => [entry.name, 'FILL IN']))
  const lines = printYaml({ apiVersion: 'v1', kind: 'Secret', ...secret, metadata, stringData })
    .trimEnd()
    .split('\n')
  const intro = isToken
    ? 'this Secret no longer exists: uncomment it here, and Kubernetes issues a new token'
    : 'this Secret no longer exists: uncomment it here and fill in its values'
  const unknown = secret === null ? ['its type and labels were not recorded: add them if it had any'] : []
  return [intro, ...unknown, '---', ...lines].map(comment).join('')
}

function keyText(key: Uint8Array): string {
  const named = keyFieldsOf(key)
  return 'key' in named ? JSON.stringify(named.key) : `base64 ${named.keyBase64}`
}

/** Escapes control characters, so that a name cannot end the comment and inject YAML that would be applied. */
export function comment(line: string): string {
  const escaped = line.replace(/[\p{Cc}\u2028\u2029]/gu, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)
  return `# ${escaped}\n`
}
