import { settingNames } from '../../config/clusters/settingNames'
import type { ClusterSettings } from '../../config/settings'
import { etcdctlOnlyAt } from '../../format/clusterCommands'
import { asRoot, grantRootCommand } from '../../format/etcdctl'
import { type Shell, sh, shellQuote } from '../../format/shellQuote'
import type { Endpoint } from './endpoint'

/** Says what an etcd user lacks, and how to get it. A text that ends with a command has no period, so it can be copied. */

const lacks = ({ auth }: ClusterSettings) => `${auth ? `User ${auth.user}` : 'This client'} lacks permission to`

export const deniedCallText = ({ authority, url }: Endpoint, settings: ClusterSettings, method: string): string =>
  `${lacks(settings)} call ${method} on ${authority}. To grant it, ${asRoot} ${grantRootCommand([url], settings.auth?.user)}`

export function deniedReadText({ authority }: Endpoint, settings: ClusterSettings): string {
  const prefixes = settings.scope?.include ?? []
  return `${lacks(settings)} read all keys ${prefixes.length > 0 ? `under ${prefixes.join(', ')} ` : ''}on ${authority}`
}

/** `readable` has the prefixes that the user's roles may read, if etcd has listed any. */
export function deniedReadAdvice({ url }: Endpoint, settings: ClusterSettings, readable: readonly string[] = []) {
  const hasPrefixes = (settings.scope?.include.length ?? 0) > 0
  const keys = hasPrefixes ? sh`PREFIX --prefix` : sh`'' --from-key`
  const grant: Shell = sh`${etcdctlOnlyAt(url)} role grant-permission ROLE read ${keys}`
  const scope = readable.length > 0 ? offerOf(settings, readable) : hasPrefixes ? '' : listAdvice(settings)
  return `${scope}To let its role ROLE read ${hasPrefixes ? 'another prefix' : 'all keys'}, ${asRoot} ${grant}`
}

const listAdvice = ({ origin }: ClusterSettings) =>
  `To record only the permitted prefixes, list them in ${settingNames(origin, 'include')}. `

function offerOf({ origin }: ClusterSettings, readable: readonly string[]): string {
  const setting = settingNames(origin, 'include')
  const list = shellQuote(readable.join(','))
  const how = {
    file: `set ${setting} to ${JSON.stringify(readable)}`,
    flags: `use \`${setting}=${list}\``,
    saved: `repeat its \`etcdscope connect\` command with \`${settingNames('flags', 'include')}=${list}\``,
    form: `enter them in ${setting}`,
  }
  return `Its roles may read the keys under ${readable.join(', ')}. To record only those, ${origin ? how[origin] : `set \`${setting}=${list}\``}. `
}
