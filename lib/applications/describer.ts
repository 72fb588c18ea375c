/**
 * Computes the stored description of a change: its object, significance, field manager and summary. Secrets are
 * redacted here, before any other code sees the value. It does not throw on any input.
 */

import { defaultsInUse } from '../core/cluster/redactionRule'
import { areComparable, withoutFingerprints } from '../core/text/placeholderText'
import { isKubernetesProtobuf } from '../kubernetes/decode/decodeObject'
import { keyPrefixes, parseKeyText, textOfKey } from '../kubernetes/decode/parseKey'
import { tenantNames } from '../kubernetes/decode/tenants'
import { maxChangedPaths, plainHeartbeatMatcher } from '../kubernetes/describe/changedPaths'
import type { ChangeToDescribe, Described } from '../kubernetes/describe/described'
import { createObjectDescriber } from '../kubernetes/describe/describeObject'
import { describeRedacted } from '../kubernetes/describe/describeRedacted'
import { differences } from '../kubernetes/describe/differences'
import { withUnknownParts } from '../kubernetes/describe/unknownParts'
import { withClass } from '../kubernetes/describe/write'
import { compareFingerprints, fingerprintOf, readFingerprint } from '../kubernetes/redact/fingerprint'
import type { KeySubject } from '../kubernetes/redact/redactor'
import { RoutineWork } from '../kubernetes/routine/routineWork'
import { PlainDescriber } from './describePlain'
import { parseJson } from './plainSummary'
import { profilesWith } from './profiles'
import { createRedactor, type DescriberOptions } from './redactor'

export interface Describer {
  describe(change: ChangeToDescribe): Described
  /** Whether a key lacks the Kubernetes layout. `describe` needs the previous value for the deletion of such a key. */
  isPlain(key: Uint8Array): boolean
  /** The resource of a Kubernetes key, or null for another key. */
  resourceOf(key: Uint8Array): string | null
  readonly series: RoutineWork['series']
}

/** `seal` encrypts what the placeholders of a stored value replace. Only a description that is stored needs it. */
export function createDescriber(
  options: DescriberOptions,
  seal?: (stored: Uint8Array, original: Uint8Array) => Uint8Array,
): Describer {
  const { fingerprintKey } = options
  const redactor = createRedactor(options)
  const routine = new RoutineWork(options)
  const describeObject = createObjectDescriber((write) => routine.classify(write), options.heartbeats)
  const plain = new PlainDescriber(profilesWith(options.profiles))
  const isPlainHeartbeat = plainHeartbeatMatcher(options.heartbeats ?? [])
  const withTenant = tenantNames(options.prefixes)
  const prefixes = keyPrefixes(options.prefixes)

  const emptyFingerprint = fingerprintOf(fingerprintKey, new Uint8Array(), null)

  const keepsSeals = defaultsInUse(options.redact).credentials
  /** A version before this one can be from a release that recognized fewer credentials. */
  let firstRevision: bigint | undefined

  function isEmpty(change: ChangeToDescribe, value: Uint8Array): boolean {
    const { previousFingerprint } = change
    if (previousFingerprint === null || !wasRedacted(change)) return value.length === 0
    return compareFingerprints(previousFingerprint, emptyFingerprint) === 'same'
  }

  function describe(change: ChangeToDescribe, subject: KeySubject, valueForType: Uint8Array): Described {
    const { printable, parsed } = subject
    const isSecret = subject.isSecret || wasSecret(change)
    const isPlain = parsed === null && !isSecret && !isKubernetesProtobuf(valueForType)
    const kept = wasRedacted(change) ? 'whole' : redactor.destroy(subject, valueForType)
    if (kept === 'secret' || kept === 'whole') {
      const {
        resource,
        namespace = null,
        name = null,
      } = parsed ?? { resource: isSecret ? 'secrets' : subject.resource }
      const redacted = describeRedacted(change, { resource, namespace, name }, fingerprintKey, kept === 'secret')
      if (isPlain) return plain.describe(change, printable, { ...redacted, isEmpty: isEmpty(change, valueForType) })
      const writer = redacted.manager === null ? null : { manager: redacted.manager, subresource: '' }
      const found = routine.classify({ ...redacted, key: printable, resource: resource ?? '', writer, object: null })
      return { ...redacted, ...withClass(redacted.marks, found) }
    }
    const hidden = redactor.hideGuesses(
      subject,
      kept ?? valueForType,
      keepsSeals && change.isPreviousSealed ? change.previous : null,
    )
    const stored = hidden ?? kept
    const previous = redactedPrevious(subject, change, stored !== null)
    const describeBetween = (before: Uint8Array | null, value: Uint8Array) => {
      const shown = { ...change, previous: before, value }
      return isPlain ? plain.describe(shown, printable, null) : describeObject(shown, printable, parsed)
    }
    const describeComparable = (value: Uint8Array): Described => {
      const described = describeBetween(previous, value)
      // A backfilled write can be older than the setting, and a field that a rule redacts can have changed too.
      const mayBeNamed = isPlain && described.op === 'update' && change.observedMs != null && kept === null
      const isEdit = described.significance === 'spec' || described.significance === 'metadata'
      return mayBeNamed && isEdit && isPlainHeartbeat(printable, () => jsonDifferences(previous, value))
        ? { ...described, significance: 'heartbeat' }
        : described
    }
    if (stored === null || change.op === 'delete') return describeComparable(change.value)
    const described =
      previous === null || areComparable(previous, stored)
        ? describeComparable(stored)
        : withUnknownParts(describeBetween(...withoutFingerprints(previous, stored)))
    // A field that a rule redacts can have changed too, so the write is not taken for a heartbeat.
    const { isNamedHeartbeat: _, ...unnamed } = described
    return {
      ...(kept === null ? described : unnamed),
      value: stored,
      // The fingerprint is of the original value. Its presence marks the stored value as partly redacted.
      fingerprint: fingerprintOf(fingerprintKey, change.value, null),
      ...(hidden && seal && { seal: seal(hidden, kept ?? change.value) }),
    }
  }

  /**
   * Redacts the previous value, which may have been stored before the redaction rule existed. Otherwise, it would not
   * be comparable with the redacted new value, and the summary could quote the secret.
   */
  function redactedPrevious(
    subject: KeySubject,
    { previous, previousRevision = 0n, position }: ChangeToDescribe,
    isRedacted: boolean,
  ): Uint8Array | null {
    firstRevision ??= position?.revision
    const isOwn = firstRevision !== undefined && previousRevision >= firstRevision
    if (previous === null || (isOwn && !isRedacted && !redactor.covers(subject))) return previous
    const kept = redactor.redact(subject, previous)
    return typeof kept === 'string' ? null : (kept ?? previous)
  }

  return {
    series: routine.series,
    isPlain: (key) => parseKeyText(textOfKey(key), prefixes) === null,
    resourceOf: (key) => parseKeyText(textOfKey(key), prefixes)?.resource ?? null,
    describe(change) {
      // A deletion has no value, so its type comes from the previous one.
      const valueForType = change.op === 'delete' ? (change.previous ?? change.value) : change.value
      const subject = redactor.subjectOf(change.key, valueForType)
      const described = describe(change, subject, valueForType)
      return subject.parsed === null
        ? plain.withLeaseChange(change, subject.printable, described)
        : withTenant(subject.printable, described)
    },
  }
}

/** Empty unless both values are JSON. */
function jsonDifferences(before: Uint8Array | null, after: Uint8Array) {
  const old = before === null ? undefined : parseJson(before)
  const now = parseJson(after)
  return old === undefined || now === undefined ? [] : differences(old, now, [], maxChangedPaths + 1)
}

/** Checks whether the change deletes a version that was stored without its value. */
function wasRedacted({ op, previous, previousFingerprint }: ChangeToDescribe): boolean {
  return op === 'delete' && previousFingerprint !== null && previous === null
}

/** Whether the previous value was a Secret. Only the fingerprint of a Secret has a list of entries. */
function wasSecret(change: ChangeToDescribe): boolean {
  const { previousFingerprint } = change
  return previousFingerprint !== null && wasRedacted(change) && readFingerprint(previousFingerprint).entries !== null
}
