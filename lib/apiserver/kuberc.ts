import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { resolve } from 'node:path'
import { parse, YAMLError } from 'yaml'
import { systemErrorCode } from '../core/errors'
import { isJsonObject, type JsonObject } from '../core/json/jsonObject'

/** Reads the policy for credential plugins from kubectl's preferences. A file that may have one never counts as absent. */

export type Kuberc = { readonly path: string } & (
  | { readonly policy: unknown; readonly allowlist: unknown }
  /** Completes "is not allowed, because". */
  | { readonly problem: string }
)

const versions = ['v1alpha1', 'v1beta1', 'v1'].map((version) => `kubectl.config.k8s.io/${version}`)

export const invalidPolicy = (path: string, reason: string): string => `the policy in ${path} is invalid (${reason})`

/** Returns null if no policy is set. KUBECTL_KUBERC is ignored, as in kubectl 1.38. */
export function readKuberc({ KUBERC, HOME }: NodeJS.ProcessEnv): Kuberc | null {
  if (KUBERC === 'off') return null
  const path = KUBERC ? resolve(KUBERC) : resolve(HOME || homedir(), '.kube', 'kuberc')
  // A service can be barred from its whole home directory.
  if (!KUBERC && !existsSync(path)) return null
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (error) {
    return { path, problem: `the kuberc ${path} cannot be read (${systemErrorCode(error)})` }
  }
  const preference = text
    .split(/^---.*$/m)
    .map(preferenceIn)
    .find(isJsonObject)
  if (preference === undefined) {
    const isHarmless = KUBERC ? text.trim() === '' : !/^[^#\n]*credentialPlugin/im.test(text)
    return isHarmless ? null : { path, problem: invalidPolicy(path, 'it has no valid document of the kind Preference') }
  }
  const { apiVersion, credentialPluginPolicy: policy, credentialPluginAllowlist: entries } = preference
  if (apiVersion === versions[0] || (policy == null && entries == null)) return null
  const allowlist = Array.isArray(entries)
    ? entries.map((entry) => entryOf(entry, apiVersion === versions[1]))
    : entries
  return { path, policy, allowlist }
}

/** Each document is parsed by itself, because kubectl skips a broken one and uses the first that it knows. */
function preferenceIn(text: string): JsonObject | null {
  let value: unknown
  try {
    value = parse(text, { logLevel: 'error', uniqueKeys: false, merge: true })
  } catch (error) {
    // An alias without its anchor is a ReferenceError.
    if (!(error instanceof YAMLError || error instanceof ReferenceError)) throw error
  }
  return isJsonObject(value) && value.kind === 'Preference' && versions.includes(String(value.apiVersion))
    ? value
    : null
}

/** In v1beta1, `name` is an earlier spelling of `command`, and an entry can have both if they are equal. */
function entryOf(entry: unknown, hasName: boolean): unknown {
  if (!isJsonObject(entry)) return entry
  const { name, command } = entry
  return hasName && name !== command ? { name, command } : { command }
}
