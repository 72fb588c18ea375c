import { compareVersions } from '../core/cluster/serverVersion'
import { goDurationMs } from '../core/parse/goText'
import { withoutUserInfo } from '../core/text/withoutUserInfo'

/** Reads a member's settings from its command line and environment, or from the line that it logs at its start. */

/** The effective values by flag name, in one spelling. A setting that is absent is unknown. */
export type Settings = Readonly<Record<string, string>>

export interface StartSettings {
  readonly settings: Settings
  /** The names of all flags. */
  readonly flags: readonly string[]
  /** The names of all of etcd's environment variables. */
  readonly variables: readonly string[]
  /** The keys that switch something on in its configuration file. */
  readonly keys: readonly string[]
}

/** The settings that should be equal on all members. `max-cpu` describes the host. */
export const comparedSetting =
  /^(heartbeat|election|snapshot|max(?!-cpu)|auto-compaction-(mode|retention)|pre-vote|force-new)/

/** Only these values are kept from a command line, because others can be secrets. */
function defaultsOf(version: string | undefined): Record<string, string | undefined> {
  const since = (minor: string, now: string, before: string) =>
    version && (compareVersions(version, minor) >= 0 ? now : before)
  return {
    'heartbeat-interval': '100',
    'election-timeout': '1000',
    'snapshot-count': since('3.6', '10000', '100000'),
    'max-request-bytes': '1572864',
    'max-txn-ops': '128',
    'pre-vote': since('3.5', 'true', 'false'),
    'auto-compaction-mode': 'periodic',
    'auto-compaction-retention': '0',
    'force-new-cluster': 'false',
    'unsafe-no-fsync': 'false',
    'strict-reconfig-check': 'true',
    'client-cert-auth': 'false',
    'peer-client-cert-auth': 'false',
    'listen-client-urls': 'http://localhost:2379',
    'listen-peer-urls': 'http://localhost:2380',
    'advertise-client-urls': undefined,
    'initial-advertise-peer-urls': undefined,
  }
}

const switchName = /^(pre-vote|force-new-cluster|unsafe-no-fsync|strict-reconfig-check|(peer-)?client-cert-auth)$/

export const flagOfVariable = (variable: string) => variable.slice('ETCD_'.length).toLowerCase().replaceAll('_', '-')

export interface Start {
  /** The words after the name of the program. */
  readonly args: readonly string[]
  /** Undefined if the environment is not visible. The value of a variable is undefined if only its name is known. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
  readonly version: string | undefined
}

/** A setting has its default only if the environment is visible too. With a configuration file, nothing is known. */
export function settingsOfStart({ args, env, version }: Start): Partial<StartSettings> {
  const flags = flagsOf(args)
  const given = givenSettings(args, env)
  if (given.has('config-file')) return {}
  const values: Record<string, string> = {}
  for (const [name, usual] of Object.entries(defaultsOf(version))) {
    const value = given.has(name) ? given.get(name) : env && usual
    // The kubelet replaces references to variables only when it starts the container.
    if (value !== undefined && !value.includes('$(')) values[name] = value
  }
  // With a trusted CA, etcd requires a client certificate whatever the switch says.
  if (given.get('trusted-ca-file')) values['client-cert-auth'] = 'true'
  if (given.get('peer-trusted-ca-file')) values['peer-client-cert-auth'] = 'true'
  return {
    settings: normalized(values),
    flags: [...flags.keys()],
    ...(env && { variables: variablesOf(env).map(([name]) => name) }),
  }
}

const variablesOf = (env: Start['env']) => Object.entries(env ?? {}).filter(([name]) => name.startsWith('ETCD_'))

/** Every setting that a flag or a variable gives, by flag name. The values can be secrets. */
export function givenSettings(args: Start['args'], env: Start['env']): Map<string, string | undefined> {
  return new Map([...variablesOf(env).map(([name, value]) => [flagOfVariable(name), value] as const), ...flagsOf(args)])
}

function flagsOf(args: readonly string[]): Map<string, string | undefined> {
  const flags = new Map<string, string | undefined>()
  for (const [at, word] of args.entries()) {
    const [, name, value] = /^--?([a-z][\w-]{0,80})(?:=(.*))?$/s.exec(word) ?? []
    if (name !== undefined) flags.set(name, value ?? (switchName.test(name) ? 'true' : args[at + 1]))
  }
  return flags
}

/** `details` are the fields of the line "starting an etcd server". */
export function settingsOfStartLine(details: Readonly<Record<string, string>>): Settings {
  const kept = Object.entries(details).filter(
    ([name]) => comparedSetting.test(name) || /^listen-(client|peer)/.test(name),
  )
  return normalized(Object.fromEntries(kept))
}

function normalized(values: Readonly<Record<string, string>>): Settings {
  const spellingOf = (name: string, value: string) => {
    if (switchName.test(name)) return String(/^(1|t|true)$/i.test(value))
    if (/^(heartbeat-interval|election-timeout)$/.test(name)) return `${goDurationMs(value) ?? value}ms`
    if (name === 'auto-compaction-retention') return retentionOf(value, values['auto-compaction-mode'] === 'revision')
    // A URL can have a user and a password.
    return name.endsWith('-urls') ? withoutUserInfo(value).replaceAll(' ', '') : value
  }
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, spellingOf(name, value)]))
}

/** A flag without a unit means hours or revisions. The start line prints revisions as nanoseconds. */
function retentionOf(value: string, countsRevisions: boolean): string {
  const ms = goDurationMs(value)
  if ((ms ?? Number(value)) === 0) return '0'
  if (countsRevisions) return `${ms === undefined ? value : Math.round(ms * 1e6)} revisions`
  const seconds = (ms ?? Number(value) * 3_600_000) / 1000
  return seconds % 3600 === 0 ? `${seconds / 3600}h` : `${seconds}s`
}
