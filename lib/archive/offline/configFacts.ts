import { parseEnv } from 'node:util'
import { parseDocument, visit } from 'yaml'
import { z } from 'zod'
import { isJsonObject, type JsonObject } from '../../core/json/jsonObject'
import { withoutUserInfo } from '../../core/text/withoutUserInfo'
import { containerStart, podWithContainers } from '../../doctor/containerStart'
import { givenSettings, settingsOfStart } from '../../doctor/settings'
import { badFile } from '../badFile'
import type { MemberFacts } from './memberFacts'
import { mistypedKeys } from './mistypedKeys'

/** Reads a member's saved configuration: the file of `--config-file`, a file of variables, or the manifest of its Pod. */

/** No other program's configuration has these. */
const ownSetting =
  '(listen|advertise|initial-advertise)-(client|peer)-urls|initial-cluster(-state|-token)?|strict-reconfig-check|enable-v2|quota-backend-bytes|auto-compaction-retention|force-new-cluster|unsafe-no-fsync'
const ownKey = new RegExp(`(?:^|[{,])[ \\t]*["']?(${ownSetting})["']?[ \\t]*:`, 'm')
const ownVariable = new RegExp(`^[ \\t]*(export +)?ETCD_(NAME|${ownSetting.toUpperCase().replaceAll('-', '_')})=`, 'm')
const ownFlag = new RegExp(`--(${ownSetting})\\b`)

const pod = podWithContainers.extend({ metadata: z.object({ name: z.string().optional() }).optional() })
const pods = z.union([pod.transform((one) => [one]), z.object({ items: z.array(pod) }).transform(({ items }) => items)])

/** Returns null if the text is something else. */
export function configFacts(text: string): MemberFacts[] | null {
  if (ownVariable.test(text)) return ofVariables(parseEnv(text))
  if (!ownKey.test(text) && !ownFlag.test(text)) return null
  // etcd reads YAML 1.1, in which `yes` and `off` are booleans, and lets the last of two equal keys win.
  const document = parseDocument(text, { version: '1.1', uniqueKeys: false })
  const [error] = document.errors
  if (error !== undefined && !ownKey.test(text)) return null
  // The error's message quotes the file, which can have a token.
  if (error !== undefined)
    throw badFile(`It has etcd's settings, but line ${error.linePos?.[0].line ?? 1} is not valid YAML.`)
  visit(document, {
    // etcd reads `e1`, `12:30` and dates as text.
    Scalar(_, node) {
      if (Number.isNaN(node.value) || node.format === 'TIME' || node.value instanceof Date) node.value = node.source
    },
  })
  const content: unknown = document.toJS()
  if (!isJsonObject(content) || 'msg' in content) return null
  if (Object.keys(content).some((key) => ownKey.test(`${key}:`)))
    return [{ ...ofFile(content), mistypedKeys: mistypedKeys(content) }]
  const found = (pods.safeParse(content).data ?? []).flatMap(ofPod)
  return found.length > 0 ? found : null
}

function ofFile(content: JsonObject): MemberFacts {
  const security = (section: unknown, prefix: string) =>
    ['client-cert-auth', 'trusted-ca-file'].map((key) => [prefix + key, isJsonObject(section) ? section[key] : null])
  // etcd reads these only from the two sections, and ignores them at the top level.
  const entries = Object.entries({
    ...content,
    'config-file': null,
    ...Object.fromEntries(security(content['client-transport-security'], '')),
    ...Object.fromEntries(security(content['peer-transport-security'], 'peer-')),
  }).filter(([, value]) => value !== '' && typeof value !== 'object' && value !== undefined)
  const args = entries.map(([key, value]) => `--${key}=${value}`)
  // etcd's sample file lists every key with its default, and the proxy's timeouts have no effect without `proxy`.
  const keys = entries.flatMap(([key, value]) => (value && value !== 'off' && !key.startsWith('proxy-') ? key : []))
  return factsOf(givenSettings(args, {}), (version) => ({
    ...settingsOfStart({ args, env: {}, version }),
    flags: [],
    keys,
  }))
}

/** The command line is unknown, so no setting has its default. It cannot override a variable, because etcd rejects that. */
function ofVariables(env: Record<string, string | undefined>): MemberFacts[] {
  const given = givenSettings([], env)
  if (given.get('config-file'))
    throw badFile('It sets ETCD_CONFIG_FILE, so etcd ignores its other variables. Pass that file.')
  const args = [...given].flatMap(([name, value]) => (value ? `--${name}=${value}` : []))
  const variables = Object.keys(env).filter((name) => name.startsWith('ETCD_') && env[name])
  return [factsOf(given, (version) => ({ settings: settingsOfStart({ args, version }).settings ?? {}, variables }))]
}

function ofPod({ metadata, spec }: z.infer<typeof pod>): MemberFacts[] {
  return spec.containers.flatMap((container) => {
    const start = containerStart(container)
    if (start === undefined) return []
    const facts = factsOf(givenSettings(start.args, start.env), (version) => settingsOfStart({ ...start, version }))
    // The kubelet appends the node's name to that of a static Pod.
    return { ...facts, pod: metadata?.name === 'etcd' ? undefined : metadata?.name }
  })
}

function factsOf(given: ReadonlyMap<string, string | undefined>, settingsAt: SettingsAt): MemberFacts {
  const stated = (name: string) => (given.get(name)?.includes('$') ? undefined : given.get(name))
  const urlsIn = (name: string) => withoutUserInfo(stated(name) ?? '').match(/[^\s,]+/g) ?? undefined
  return {
    ids: [],
    name: stated('name') || undefined,
    clientUrls: urlsIn('advertise-client-urls'),
    peerUrls: urlsIn('initial-advertise-peer-urls'),
    // The file may be that of a member which never joined.
    isHearsay: true,
    config: { settingsAt, quotaBytes: Number(stated('quota-backend-bytes')) || undefined },
  }
}

type SettingsAt = NonNullable<MemberFacts['config']>['settingsAt']
