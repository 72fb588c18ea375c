import type { AlertRuleInput, ChannelInput, ProfileInput, RoutineClass } from '../contract'
import type { Corrections } from '../contract/clusters/corrections'
import type { LinkTemplate } from '../contract/clusters/linkTemplate'
import type { HeartbeatRule } from '../contract/history/heartbeats'
import type { HealthRule, HealthScript } from '../core/cluster/healthRule'
import type { RecordingScope } from '../core/cluster/recordingScope'
import type { RedactionRules } from '../core/cluster/redactionRule'
import type { AccessSettings } from './access/accessSettings'
import type { SettingsOrigin } from './clusters/settingNames'

export type * from './access/accessSettings'

/** The TLS settings of a cluster connection or of the web server. */
export interface TlsSettings {
  /** The PEM contents. These fields change when the files change, so read them again for each connection. */
  readonly ca: Buffer | null
  readonly cert: Buffer | null
  readonly key: Buffer | null
  /** Why the files cannot be used at present. The last valid contents apply meanwhile. */
  readonly reloadError?: string | undefined
  /** The CA, certificate and key paths. A reload compares them to detect a new file that has the same contents. */
  readonly paths?: readonly (string | null)[]
  /** The name to verify in the server certificate, if it differs from the endpoint host. */
  readonly serverName: string | null
  /** Disables verification of the server certificate, like etcdctl's flag. */
  readonly insecureSkipVerify?: boolean
}

/** A read-only connection to a Kubernetes API server. */
export interface KubernetesSettings {
  /** The absolute paths of the kubeconfig files, as in KUBECONFIG. Null selects the service account of the Pod. */
  readonly kubeconfig: string | null
  /** Null selects the kubeconfig's current context. */
  readonly context: string | null
  /** The quota of the API server's etcd. If absent, it is guessed from the provider and the database size. */
  readonly etcdQuotaBytes?: number
  /** Overrides the file system root of the service account directory in tests. */
  readonly accountRoot?: string | undefined
}

/** A domain whose SRV records list the endpoints. */
export interface DiscoverySettings {
  readonly domain: string
  /** The service name suffix, if the domain has several clusters. */
  readonly name: string | null
  /** If true, discovery ignores endpoints without TLS. */
  readonly onlySecure: boolean
  /** The name of the setting, for the error when no endpoint is found. */
  readonly subject: string
}

/** A server with Prometheus's query API that has the members' metrics. */
export interface PrometheusSettings {
  /** The base URL, without credentials or a trailing slash. */
  readonly url: string
  /** If set, `url` is a path of this API server's service proxy. */
  readonly apiServer?: KubernetesSettings
  /** The labels that select this cluster's members. */
  readonly match: Readonly<Record<string, string>>
  readonly backfillMs: number
  readonly headers: Readonly<Record<string, string>>
  /** The value of the Authorization header. It changes when `credentialFile` does, so read it for each request. */
  readonly authorization: string | null
  readonly credentialFile?: string | undefined
  readonly tls: TlsSettings
}

export interface ClusterSettings {
  readonly name: string
  readonly labels?: Readonly<Record<string, string>> | undefined
  /**
   * Normalized to `http://host:port` or `https://host:port`. The list can be empty if {@link kubernetes} is set.
   * History is then recorded from the API server.
   */
  readonly endpoints: readonly string[]
  /** If set, `withDiscoveredEndpoints` fills in `endpoints` from DNS at startup and on each reload. */
  readonly discovery?: DiscoverySettings | null
  /** Null means plain HTTP. */
  readonly tls: TlsSettings | null
  /** A password from a file is reloaded like the TLS files. */
  readonly auth: {
    readonly user: string
    readonly password: string
    readonly passwordFile?: string | undefined
    readonly reloadError?: string | undefined
  } | null
  /** The base URLs of `/metrics`. If the list is empty, the members' client URLs are used. */
  readonly metricsUrls: readonly string[]
  /** The Pods whose metrics port is scraped through a port forward, if there are no endpoints. */
  readonly metricsPods?:
    | { readonly namespace: string; readonly podSelector: string; readonly port?: number | undefined }
    | undefined
  /** True if `etcdscope connect` saved the cluster. */
  readonly isSaved?: boolean
  /** Decides which settings an error names. If absent, they are etcdctl's variables. */
  readonly origin?: SettingsOrigin
  readonly prometheus?: PrometheusSettings | undefined
  readonly statusIntervalMs: number
  readonly metricsIntervalMs: number
  /** The intervals that the user has set. An interval that is not listed adapts to the cluster and to overload. */
  readonly fixedIntervals?: readonly ('status' | 'metrics' | 'hash')[]
  readonly hashIntervalMs: number
  readonly commitIntervalMs?: number
  /** How long a member may take to respond. By default, it is derived from recent latency. */
  readonly responseTimeoutMs?: number | undefined
  /** The key prefixes under which Kubernetes stores objects, such as `/registry`. Secrets under them are redacted. */
  readonly kubernetesPrefixes: readonly string[]
  /** The context that printed commands name. If absent, it is the recorded one. Null means that there is none. */
  readonly commandContext?: string | null | undefined
  /** If absent, the entire cluster is recorded. */
  readonly scope?: RecordingScope | undefined
  /** Data to redact in addition to Secrets. */
  readonly redact?: RedactionRules | undefined
  /** The cluster's API server. If there are etcd endpoints, it is used only for resource discovery. */
  readonly kubernetes?: KubernetesSettings | null
  /** The policy from the configuration file. If absent, the policy from the UI applies, or else everything is kept. */
  readonly retention?: RetentionSettings | undefined
  readonly audit?: AuditSettings | undefined
  /** Users that are not people, in addition to the built-in ones. */
  readonly automation?: readonly string[] | undefined
  /** What an admin has marked. It changes lists and rules, and never what is recorded or kept. */
  readonly corrections?: Corrections | undefined
  /** Field managers that people operate, in addition to the built-in ones. */
  readonly peopleClients?: readonly string[] | undefined
  /** Whether automation's writes to a resource are routine work. */
  readonly routine?: Readonly<Record<string, boolean>> | undefined
  readonly links?: readonly LinkTemplate[] | undefined
  readonly heartbeats?: readonly HeartbeatRule[] | undefined
  /** The sources of etcd's own log. */
  readonly logs?: readonly LogSourceSettings[] | undefined
  readonly keepLogsMs?: number | undefined
  readonly healthRules?: readonly HealthRule[] | undefined
  readonly healthScripts?: readonly HealthScript[] | undefined
  /** Application profiles in addition to the built-in ones. */
  readonly profiles?: readonly ProfileInput[] | undefined
  readonly demo: boolean
}

/** A log file with an absolute path, or Pod logs. For Pods, set either `pod` and `member`, or `podSelector`. */
export type LogSourceSettings =
  | { readonly member: string; readonly file: string; readonly timeZone?: string | undefined }
  | ({ readonly namespace: string } & {
      readonly [K in 'member' | 'pod' | 'podSelector' | 'container']?: string | undefined
    })

/** Ingestion of the API server's audit log. */
export interface AuditSettings {
  /** The absolute path of the file to follow. It is null if events arrive another way or not at all. */
  readonly logFile: string | null
  readonly keepMs: number
  /** Undefined keeps an author as long as the change. */
  readonly keepAuthorsMs?: number | undefined
  /** How much of each client IP address is stored. */
  readonly addresses: AddressRule
}
export type AddressRule = (typeof addressRules)[number]
export const addressRules = ['whole', 'network', 'none'] as const

export function sourceOf({ endpoints }: Pick<ClusterSettings, 'endpoints'>): 'etcd' | 'apiserver' {
  return endpoints.length > 0 ? 'etcd' : 'apiserver'
}

export const hasMetricsPorts = ({
  metricsPods,
  metricsUrls = [],
}: Partial<Pick<ClusterSettings, 'metricsPods' | 'metricsUrls'>>) => metricsPods !== undefined || metricsUrls.length > 0

/** The retention period of each class of changes, and the database size limit. Null means unlimited. */
export interface RetentionSettings {
  readonly heartbeatsMs: number | null
  readonly eventsMs: number | null
  readonly statusMs: number | null
  readonly configurationMs: number | null
  readonly maxDatabaseBytes: number | null
  /** These classes have their default periods. Absent if the file names them all. */
  readonly omitted?: readonly RoutineClass[]
}

export interface AlertSettings {
  readonly intervalMs: number
  /** `at` is the rule's location in the file, for errors. */
  readonly rules: readonly { readonly rule: AlertRuleInput; readonly at: string; readonly isSkippable?: boolean }[]
  /** How Prometheus rules were adapted, and which were skipped. */
  readonly notes?: readonly string[]
  readonly notify: NotifySettings
}

export interface NotifySettings {
  /** The channels from the configuration file, including their secrets. They are read-only in the UI. */
  readonly channels: readonly ChannelInput[]
  /** Allows channels to connect to private, local and reserved addresses. */
  readonly allowPrivateTargets: boolean
  /** Set if the configuration file has `allowPrivateTargets: false`, which overrides the setting of each channel. */
  readonly forbidPrivateTargets?: true
  /** The non-public hosts, addresses and networks that channels may connect to. */
  readonly allowTargets: readonly string[]
  /** An additional CA certificate in PEM format for verifying receivers. */
  readonly ca: string | null
  /** The base URL for links in notifications, without a trailing slash. */
  readonly externalUrl: string
}

export interface Settings {
  /** Warnings about valid settings whose effect may surprise. */
  readonly notes?: readonly string[]
  readonly clusters: readonly ClusterSettings[]
  /** True if nothing is configured or ETCDSCOPE_DEMO=1. The demo's cluster is known only after the demo starts. */
  readonly demo: boolean
  readonly alerts: AlertSettings
  readonly access: AccessSettings
  readonly host: string
  /** Zero selects any free port. */
  readonly port: number
  /** If false, `port` is the default, and the next free port is used if it is taken. */
  readonly portGiven: boolean
  readonly insecure: boolean
  /** The web server's certificate. Null means plain HTTP. */
  readonly tls: TlsSettings | null
  /** The URLs at which users reach the web UI in addition to HOST, such as `https://etcdscope.example`. */
  readonly externalUrls: readonly string[]
  /** The addresses and networks of reverse proxies whose `X-Forwarded-*` headers are trusted. */
  readonly trustedProxies: readonly string[]
  /** The 32-byte keys that encrypt stored secrets. If there are none, the key in the data directory is used. */
  readonly secretKeys: readonly Uint8Array[]
  /** The 32-byte key for fingerprinting Secrets. If it is null, the key in the data directory is used. */
  readonly fingerprintKey: Uint8Array | null
  readonly role: 'all' | 'web' | 'collector'
  /** A `file:` URL with an absolute path, or a PostgreSQL URL. */
  readonly databaseUrl: string
  /** Set if the demo has a database of its own. */
  readonly savedClustersDatabaseUrl?: string
  /** The absolute path of the directory for the database file, the keys and the demo's files. */
  readonly dataDir: string
}
