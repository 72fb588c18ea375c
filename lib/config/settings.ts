import type { AlertRuleInput, ChannelInput, ProfileInput } from '../contract'
import type { HealthRule } from '../core/healthRule'
import type { RecordingScope } from '../core/recordingScope'
import type { RedactionDefault, RedactionRule } from '../core/redactionRule'
import type { AccessSettings } from './accessSettings'

export type * from './accessSettings'

/** The settings as the rest of the program sees them: checked, complete, every limit with its unit. */

export interface TlsSettings {
  /** PEM contents. They change when the files do, so read them for each connection. */
  readonly ca: Buffer | null
  readonly cert: Buffer | null
  readonly key: Buffer | null
  /** Why the files cannot be used at present. The last valid contents apply meanwhile. */
  readonly reloadError?: string | undefined
  /** The paths of the CA, certificate and key. A reload must notice a new path, even if the contents are equal. */
  readonly paths?: readonly (string | null)[]
  /** Name to check in the server's certificate when it is not the endpoint's host. */
  readonly serverName: string | null
  /** True: the server's certificate is not checked at all, as with etcdctl's own switch. */
  readonly insecureSkipVerify?: boolean
}

/** A Kubernetes apiserver that is read, never written. */
export interface KubernetesSettings {
  /** Absolute path of the kubeconfig; null: the service account of the pod that this runs in. */
  readonly kubeconfig: string | null
  /** Null: the kubeconfig's current one. */
  readonly context: string | null
  /** Where the service account's folder is mounted, when it is not at the root; for tests. */
  readonly accountRoot?: string | undefined
}

/** A domain whose SRV records name the endpoints. */
export interface DiscoverySettings {
  readonly domain: string
  /** Of one cluster among several of the domain; null: the only one. */
  readonly name: string | null
  /** Endpoints without TLS are left out. */
  readonly onlySecure: boolean
  /** The setting that gave it, to name it when nothing is found. */
  readonly subject: string
}

export interface ClusterSettings {
  readonly name: string
  /** Absent: none. */
  readonly labels?: Readonly<Record<string, string>> | undefined
  /**
   * `http://host:port` or `https://host:port`, normalised. Empty only with {@link kubernetes}: then the apiserver is
   * the source of the record.
   */
  readonly endpoints: readonly string[]
  /** Looked up at startup and on each reload (lib/config/discovery.ts), which fills in the endpoints. */
  readonly discovery?: DiscoverySettings | null
  /** Null for plain http. */
  readonly tls: TlsSettings | null
  /** A password from a file is reloaded like the TLS files. */
  readonly auth: {
    readonly user: string
    readonly password: string
    readonly passwordFile?: string | undefined
    readonly reloadError?: string | undefined
  } | null
  /** Base URLs of `/metrics` when it is not served on the client URLs; empty: the members' client URLs. */
  readonly metricsUrls: readonly string[]
  readonly statusIntervalMs: number
  readonly metricsIntervalMs: number
  readonly hashIntervalMs: number
  /** Absent: the default. */
  readonly commitIntervalMs?: number
  /** How long a member may take to answer; absent: by what it took lately. */
  readonly answerTimeoutMs?: number | undefined
  /** Key prefixes with Kubernetes' layout, e.g. `/registry`; their secrets are redacted. */
  readonly kubernetesPrefixes: readonly string[]
  /** Absent: the whole cluster is recorded. */
  readonly scope?: RecordingScope | undefined
  /** What is redacted beside Secrets; absent: nothing. */
  readonly redact?: RedactSettings | undefined
  /** Its apiserver; beside etcd endpoints it only adds what discovery tells. Absent or null: none. */
  readonly kubernetes?: KubernetesSettings | null
  /** As the file says; absent: what is set on the screen holds, and otherwise everything is kept. */
  readonly retention?: RetentionSettings | undefined
  readonly audit?: AuditSettings | undefined
  readonly healthRules?: readonly HealthRule[] | undefined
  /** Application profiles in addition to the built-in ones. */
  readonly profiles?: readonly ProfileInput[] | undefined
  readonly demo: boolean
}

/** The apiserver's audit log. */
export interface AuditSettings {
  /** Absolute; null: it comes another way, or not at all. */
  readonly logFile: string | null
  readonly keepMs: number
  /** What is stored of the addresses that requests come from. */
  readonly addresses: AddressRule
}
export type AddressRule = (typeof addressRules)[number]
export const addressRules = ['whole', 'network', 'none'] as const

/** Whose word the record is: etcd's where it can be reached. */
export function sourceOf({ endpoints }: Pick<ClusterSettings, 'endpoints'>): 'etcd' | 'apiserver' {
  return endpoints.length > 0 ? 'etcd' : 'apiserver'
}

/** How long each class of changes is kept, and how large the database may grow; null: for ever, without a bound. */
export interface RetentionSettings {
  readonly heartbeatsMs: number | null
  readonly eventsMs: number | null
  readonly statusMs: number | null
  readonly configurationMs: number | null
  readonly maxDatabaseBytes: number | null
}

export interface RedactSettings {
  readonly rules: readonly RedactionRule[]
  /** ConfigMaps with an entry whose name or value looks like a credential. */
  readonly credentialConfigMaps: boolean
  readonly disabledDefaults?: readonly RedactionDefault[]
}

export interface AlertSettings {
  readonly intervalMs: number
  /** Each with where it stands in the file, to name it when it is refused. */
  readonly rules: readonly { readonly rule: AlertRuleInput; readonly at: string }[]
  readonly notify: NotifySettings
}

export interface NotifySettings {
  /** Of the settings file, secrets included: read-only on screen. */
  readonly channels: readonly ChannelInput[]
  /** Channels may connect to private, local and reserved addresses. */
  readonly allowPrivateTargets: boolean
  /** Hosts, addresses and networks that they may connect to beside public ones. */
  readonly allowTargets: readonly string[]
  /** PEM of an authority that receivers are trusted by, beside the public ones. */
  readonly ca: string | null
  /** Where people open etcdscope, for links in messages; no slash at the end. */
  readonly externalUrl: string
}

export interface Settings {
  readonly clusters: readonly ClusterSettings[]
  /** True when nothing is configured (or ETCDSCOPE_DEMO=1): the clusters are the demo's, known once it runs. */
  readonly demo: boolean
  readonly alerts: AlertSettings
  readonly access: AccessSettings
  readonly host: string
  /** 0: any free port. */
  readonly port: number
  /** False: the default, and the next free port will do when it is taken. */
  readonly portGiven: boolean
  readonly insecure: boolean
  /** The web server's certificate. Null means plain HTTP. */
  readonly tls: TlsSettings | null
  /** Addresses that people open beside HOST, as `https://etcdscope.example`. */
  readonly externalUrls: readonly string[]
  /** Addresses and networks of proxies in front, whose `X-Forwarded-…` headers are believed. */
  readonly trustedProxies: readonly string[]
  /** Of 32 bytes each; none: the data folder's. */
  readonly secretKeys: readonly Uint8Array[]
  /** Of 32 bytes; null: the data folder's. */
  readonly fingerprintKey: Uint8Array | null
  readonly role: 'all' | 'web' | 'collector'
  /** `file:…` resolved to an absolute path, or the address of a PostgreSQL server's database. */
  readonly databaseUrl: string
  /** Absolute folder of the database file, the keys and the demo's files. */
  readonly dataDir: string
}
