import { existsSync } from 'node:fs'
import { delimiter } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { isJsonObject, type JsonObject } from '../../core/json/jsonObject'
import { badSetting } from '../badSetting'
import { parseYaml } from '../file/configFile'
import { localPath, type NamedFile, namedFileExists, readTextFile } from '../file/namedFile'
import { nearestName } from '../file/nearestName'

/** A context, cluster or user of a kubeconfig. */
export interface KubeEntry {
  /** Names the entry for errors, such as `the user jane in /home/jane/.kube/config`. */
  readonly label: string
  /** The absolute path of the file. The entry's relative paths start at its directory. */
  readonly file: string
  readonly fields: JsonObject
}

export interface KubeContext {
  readonly name: string
  readonly context: KubeEntry
  readonly cluster: KubeEntry
  /** Null means anonymous access. */
  readonly user: KubeEntry | null
  readonly server: URL
}

const kinds = ['context', 'cluster', 'user'] as const
/** The colon of a `file://` URL separates nothing. */
const separator = new RegExp(`${delimiter}(?!//)`)

/** Splits a list in the format of KUBECONFIG. The path of an existing file is not split. */
export const kubeconfigPaths = (list: string, folder: string): string[] =>
  separator.test(list) && !existsSync(localPath(list, folder)) ? list.split(separator).filter(Boolean) : [list]

/**
 * Merges the files of a list as kubectl does. The first file that defines an entry takes precedence, and missing files
 * of a longer list are skipped. Entries are not validated, because an unused one may be incomplete.
 */
export function readKubeconfig({ subject, path: list }: NamedFile, folder: string) {
  const paths = kubeconfigPaths(list, folder)
  const existing = paths.filter((path) => namedFileExists(localPath(path, folder)))
  const entries = () => new Map<string, KubeEntry>()
  const merged = { current: '', context: entries(), cluster: entries(), user: entries() }
  for (const path of existing.length > 0 ? existing : paths) {
    const content = parseFile({ subject, path }, folder)
    merged.current ||= String(content['current-context'] ?? '')
    for (const kind of kinds) {
      for (const { name, [kind]: fields } of [content[`${kind}s`]].flat().filter(isJsonObject)) {
        const entry = { label: `the ${kind} ${name} in ${path}`, file: localPath(path, folder) }
        if (!merged[kind].has(String(name)))
          merged[kind].set(String(name), { ...entry, fields: isJsonObject(fields) ? fields : {} })
      }
    }
  }
  return merged
}

function parseFile(file: NamedFile, folder: string): JsonObject {
  const text = readTextFile(file, folder)
  const invalid = (what: string) => badSetting(file.subject, `${file.subject} points to ${file.path}, which ${what}.`)
  // kubectl accepts repeated keys and ignores further documents, so the stricter `parseYaml` only explains an error.
  const [document] = parseAllDocuments(text, { merge: true, uniqueKeys: false, logLevel: 'silent' })
  try {
    const content: unknown = document?.errors.length ? null : (document?.toJS() ?? {})
    if (isJsonObject(content)) return content
  } catch {
    // An alias is undefined or expands too often.
  }
  const { fault } = parseYaml(text)
  throw invalid(fault ? `is not valid YAML at ${fault.at}: ${fault.reason}` : 'is not a valid kubeconfig')
}

/** Returns the entries of a context. A null `name` selects the current one. `selector` is the setting for `name`. */
export function readKubeContext(list: NamedFile, folder: string, name: string | null, selector: string): KubeContext {
  const { subject, path } = list
  const merged = readKubeconfig(list, folder)
  const wanted = name ?? merged.current
  if (merged.context.size === 0 && wanted === '')
    throw badSetting(subject, `${subject} points to ${path}, which defines no context.`)
  if (wanted === '')
    throw badSetting(
      subject,
      `${subject} points to ${path}, which has no current-context. Set ${selector.replace(/^The /, 'the ')}.`,
    )
  const context = merged.context.get(wanted)
  if (context === undefined) {
    const [at, nearest] = [name === null ? subject : selector, nearestName(wanted, [...merged.context.keys()])]
    const advice = nearest === null ? '' : ` Did you mean ${nearest}?`
    throw badSetting(at, `${at} selects the context ${wanted}, which is not defined in ${path}.${advice}`)
  }
  const invalid = ({ label }: KubeEntry, what: string) => badSetting(subject, `${label.replace('t', 'T')} ${what}.`)
  const referenced = (kind: 'cluster' | 'user') => {
    const entryName = String(context.fields[kind] ?? '')
    const entry = merged[kind].get(entryName)
    if (entry !== undefined) return entry
    throw invalid(
      context,
      entryName ? `refers to the ${kind} ${entryName}, which is not defined in ${path}` : `has no ${kind}`,
    )
  }
  const cluster = referenced('cluster')
  const address = String(cluster.fields.server ?? '').replace(/^(?!.*:\/\/)/, 'http://')
  if (!/^https?:/i.test(address) || !URL.canParse(address))
    throw invalid(cluster, 'has no http or https URL as its server')
  const server = new URL(address)
  // kubectl sends no credentials without TLS. Here, insecure-skip-tls-verify permits that.
  const hasUser = context.fields.user && (server.protocol === 'https:' || skipsVerification(cluster))
  return { name: wanted, context, cluster, server, user: hasUser ? referenced('user') : null }
}

/** kubectl reads YAML 1.1, in which `yes` and `on` are also true. */
export const isEnabled = (value: unknown): boolean => /^(true|yes|y|on)$/i.test(String(value))
/** As in kubectl, a CA in the kubeconfig replaces those of the system. */
export const usesSystemCa = (cluster: KubeEntry): boolean =>
  !cluster.fields['certificate-authority'] &&
  !cluster.fields['certificate-authority-data'] &&
  !skipsVerification(cluster)
export const skipsVerification = ({ fields }: KubeEntry): boolean => isEnabled(fields['insecure-skip-tls-verify'])
