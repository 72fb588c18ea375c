import type { ProfileInput } from '../contract'
import type { HeartbeatRule } from '../contract/history/heartbeats'
import { parseJsonPath } from '../core/json/jsonPath'
import type { DefaultRule } from '../kubernetes/redact/defaultRules'
import { type Redactor, type RedactorOptions, redactorOf } from '../kubernetes/redact/redactor'
import { type PathSegments, segmentsOf, segmentsOfName } from '../kubernetes/redact/redactPaths'
import type { RoutineSettings } from '../kubernetes/routine/routineWork'
import { builtInProfiles } from './profiles'
import { conventions } from './profiles/conventions'
import { patternOf, recognize } from './recognize'

export interface DescriberOptions extends RedactorOptions, RoutineSettings {
  readonly heartbeats?: readonly HeartbeatRule[] | undefined
  /** The user's profiles. */
  readonly profiles?: readonly ProfileInput[] | undefined
}

const applications = builtInProfiles.filter((profile) => profile !== conventions)

/** A stored value is redacted again without its lease, so both cases are tried. */
const hasKnownLayout = (key: string, value: Uint8Array) =>
  [0n, 1n].some((leaseId) => recognize(applications, { key, leaseId, values: [value] }) !== null)

/** Built-in redaction rules still apply when a user's profile replaces the built-in profile. */
export function createRedactor(options: DescriberOptions): Redactor {
  const userRules = (options.profiles ?? []).flatMap(({ keys }) => keys)
  const rules = [
    ...builtInProfiles.flatMap(({ redaction = [] }) => redaction),
    ...userRules.flatMap((rule): DefaultRule[] => {
      const { secret } = rule
      if (secret === undefined) return []
      const applies: DefaultRule['applies'] = ({ text }) => patternOf(rule)(text, null) !== null
      return [secret === true ? { applies, whole: true } : { applies, paths: secret.flatMap(meaningsOf) }]
    }),
  ]
  return redactorOf(options, rules, hasKnownLayout)
}

/** Whether a user's profile redacts any part of this key's value. */
export function hasProfileSecret(profiles: readonly ProfileInput[], keyText: string): boolean {
  return profiles.some(({ keys }) =>
    keys.some((rule) => rule.secret !== undefined && patternOf(rule)(keyText, null) !== null),
  )
}

/** `users[0].pin` can be a path, or the name of one field, as in Spring's properties. Both are redacted. */
export function meaningsOf(path: string): PathSegments[] {
  const literal = segmentsOfName(path.replace(/^\$/, '').replace(/\[\*?\]/g, '.*'))
  // The syntax of paths has no `**`, so it is escaped to stay one segment.
  const steps = parseJsonPath(path.replaceAll('**', String.raw`\*\*`))
  const parsed = steps === null ? literal : segmentsOf(steps)
  return parsed.join('.') === literal.join('.') ? [literal] : [literal, parsed]
}
