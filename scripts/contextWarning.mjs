import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'

/**
 * Asks kubectl about `--context`, because etcdscope cannot read a kubeconfig before its installation, which takes
 * minutes. The result is only a warning, because the kubectl of some distributions reads another file.
 *
 * @param {string[]} args
 * @returns {string | null} Null if the context exists, or if kubectl cannot tell.
 */
export function contextWarning(args, kubectl = 'kubectl') {
  const { values } = parseArgs({
    args,
    strict: false,
    options: { context: { type: 'string' }, kubeconfig: { type: 'string' } },
  })
  const { context, kubeconfig } = values
  if (typeof context !== 'string') return null
  const env = typeof kubeconfig === 'string' ? { ...process.env, KUBECONFIG: kubeconfig } : process.env
  const listed = spawnSync(kubectl, ['config', 'get-contexts', '-o', 'name'], { env, encoding: 'utf8', timeout: 5_000 })
  const names = listed.status === 0 ? listed.stdout.match(/[^\r\n]+/g) : null
  if (names === null || names.includes(context)) return null
  return `etcdscope: kubectl has no context "${context}". Its contexts are: ${names.join(', ')}. Press Ctrl+C to correct the name.`
}
