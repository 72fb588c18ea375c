import { type Environment, readText } from '../environment'
import type { ReadConfig } from '../file/configFile'
import { localPath, type NamedFile } from '../file/namedFile'
import { readTls } from '../file/tlsFiles'
import type { TlsSettings } from '../settings'

/** Returns null if the web server uses plain HTTP. */
export function serverTls(
  env: Environment,
  config: ReadConfig | null,
  { cwd, folder }: { cwd: string; folder: string },
): TlsSettings | null {
  const file = (variable: string, key: 'certFile' | 'keyFile'): NamedFile | null => {
    const [fromEnv, fromConfig] = [readText(env, variable), config?.content.tls?.[key]]
    if (fromEnv !== null) return { subject: variable, path: fromEnv }
    if (config === null || fromConfig === undefined) return null
    return {
      subject: config.where(['tls', key]),
      path: fromConfig.includes('\n') ? fromConfig : localPath(fromConfig, folder),
    }
  }
  const [cert, key] = [file('ETCDSCOPE_TLS_CERT_FILE', 'certFile'), file('ETCDSCOPE_TLS_KEY_FILE', 'keyFile')]
  if (cert === null && key === null) return null
  return readTls({ ca: null, cert, key, serverName: null, insecureSkipVerify: false }, cwd)
}
