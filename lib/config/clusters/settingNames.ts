/** Where the user entered the connection of a cluster, unless it was in etcdctl's variables. */
export type SettingsOrigin = 'file' | 'flags' | 'saved' | 'form'

const names = {
  endpoints: { variable: 'ETCDCTL_ENDPOINTS', file: 'endpoints', flag: '--endpoints', field: 'Endpoints' },
  caFile: { variable: 'ETCDCTL_CACERT', file: 'tls.caFile', flag: '--cacert', field: 'CA certificate' },
  certFile: { variable: 'ETCDCTL_CERT', file: 'tls.certFile', flag: '--cert', field: 'Client certificate' },
  keyFile: { variable: 'ETCDCTL_KEY', file: 'tls.keyFile', flag: '--key', field: 'Client key' },
  user: { variable: 'ETCDCTL_USER', file: 'auth.user', flag: '--user', field: 'User' },
  password: { variable: 'ETCDCTL_PASSWORD', file: 'auth.passwordFile', flag: '--password-file', field: 'Password' },
  include: { variable: 'ETCDSCOPE_INCLUDE', file: 'scope.include', flag: '--include', field: 'Key prefixes' },
  metricsUrls: {
    variable: 'metricsUrls of a configuration file',
    file: 'metricsUrls',
    flag: '--metrics-urls',
    field: null,
  },
} as const

export type ConnectionSetting = keyof typeof names

export const isConnectionSetting = (key: string): key is ConnectionSetting => Object.hasOwn(names, key)

/** Names settings as the user enters them for this cluster, such as `--user and --password-file`. */
export function settingNames(origin: SettingsOrigin | undefined, ...settings: ConnectionSetting[]): string {
  const spelled = settings.map((setting) => {
    const { variable, file, flag, field } = names[setting]
    const form = field === null ? flag : `"${field}"`
    return origin === undefined ? variable : { file, flags: flag, saved: flag, form }[origin]
  })
  return `${origin === 'saved' ? 'etcdscope connect ' : ''}${spelled.join(' and ')}`
}
