import { join } from 'node:path'
import { z } from 'zod'
import type { HealthScript } from '../core/cluster/healthRule'
import { isJsonObject } from '../core/json/jsonObject'
import { badSetting } from './badSetting'
import { parseYaml } from './file/configFile'
import { listNamedDirectory, localPath, type NamedFile, readTextFile } from './file/namedFile'

/** The size limit for the Lua scripts in `argoHealthChecks`. The scripts are copied once for each recorded cluster. */
const maxTotalMiB = 4

/** The order of the result matters, because the first matching wildcard applies. */
export function readHealthScripts(setting: NamedFile, folder: string): HealthScript[] {
  const fault = (text: string) => badSetting(setting.subject, `${setting.subject} points to ${setting.path}, ${text}.`)
  const groups = listNamedDirectory(setting, folder)
  const scripts =
    groups === null
      ? fromConfigMap(readTextFile(setting, folder), fault)
      : fromDirectory(setting.subject, localPath(setting.path, folder), groups)
  if (scripts.length === 0) {
    const expected =
      groups === null ? 'a key such as resource.customizations.health.GROUP_KIND' : 'GROUP/KIND/health.lua'
    throw fault(`which contains no health check. Expected ${expected}`)
  }
  if (scripts.reduce((sum, { source }) => sum + source.length, 0) > maxTotalMiB * 2 ** 20)
    throw fault(`whose scripts are larger than ${maxTotalMiB} MiB in total`)
  return scripts
}

/** Reads the scripts at `GROUP/KIND/health.lua`. In a directory name, `_` stands for the wildcard `*`. */
function fromDirectory(subject: string, root: string, groups: readonly string[]): HealthScript[] {
  const named = (...parts: string[]) => ({ subject, path: join(root, ...parts) })
  return groups.flatMap((group) =>
    (listNamedDirectory(named(group), root) ?? []).flatMap((kind) => {
      if (!listNamedDirectory(named(group, kind), root)?.includes('health.lua')) return []
      const source = readTextFile(named(group, kind, 'health.lua'), root)
      return { pattern: `${group}/${kind}`.replaceAll('_', '*'), source }
    }),
  )
}

const manifest = z.union([z.looseObject({}), z.array(z.unknown())]).nullable()
const operatorChecks = z.array(z.object({ group: z.string().optional(), kind: z.string(), check: z.string() }))
const overrides = z.record(z.string(), z.object({ 'health.lua': z.string().optional() }).nullable()).nullable()

/**
 * Reads the scripts in Argo CD's ConfigMap. As in Argo CD, a `resource.customizations.health.GROUP_KIND` key overrides
 * the entry for that kind in the older `resource.customizations` key.
 */
function fromConfigMap(text: string, fault: (text: string) => Error): HealthScript[] {
  const parse = <T>(yaml: string, schema: z.ZodType<T>, which: string, expected: string): T => {
    const { value, fault: broken } = parseYaml(yaml)
    if (broken !== null) throw fault(`${which} is not valid YAML at ${broken.at}: ${broken.reason}`)
    const parsed = schema.safeParse(value)
    if (!parsed.success) throw fault(`${which} is not ${expected}`)
    return parsed.data
  }
  const documents = text.split(/^(?=---(?:\s|$))/m)
  const which = (index: number) => (documents.length === 1 ? 'which' : `whose document ${index + 1}`)
  const data = Object.fromEntries(
    settingsIn(documents.map((one, index) => parse(one, manifest, which(index), 'a ConfigMap or Helm values'))),
  )
  const written = data['resource.customizations'] ?? data.resourceCustomizations ?? ''
  const combined = typeof written === 'string' ? written : JSON.stringify(written)
  const byKind = parse(combined, overrides, 'whose key resource.customizations', 'a map from GROUP/KIND to settings')
  const sources = new Map(Object.entries(byKind ?? {}).map(([pattern, entry]) => [pattern, entry?.['health.lua']]))
  for (const [key, source] of Object.entries(data)) {
    const name = /^resource\.customizations\.health\.(.+)/.exec(key)?.[1]
    if (name !== undefined) sources.set(name === 'all' ? '*/*' : name.replace('_', '/'), String(source ?? ''))
  }
  for (const { group, kind, check } of operatorChecks.safeParse(data.resourceHealthChecks).data ?? [])
    sources.set(group ? `${group}/${kind}` : kind, check)
  // Argo CD picks any of the matching wildcards. Here the longest one wins, because it is the most specific.
  return [...sources]
    .flatMap(([pattern, source]) => (source ? { pattern, source } : []))
    .sort((a, b) => b.pattern.length - a.pattern.length)
}

/** Finds Argo CD's settings at any depth, because Helm charts and the operator each nest them differently. */
function settingsIn(value: unknown): [string, unknown][] {
  if (Array.isArray(value)) return value.flatMap(settingsIn)
  if (!isJsonObject(value)) return []
  // A JSON patch has the name of the setting at the end of its path.
  if (typeof value.path === 'string' && 'op' in value)
    return settingsIn({ [value.path.replace(/.*\//, '')]: value.value })
  return Object.entries(value).flatMap((entry) =>
    /^resource(\.customizations|Customizations|HealthChecks)/.test(entry[0]) ? [entry] : settingsIn(entry[1]),
  )
}
