import { basename, isAbsolute } from 'node:path'
import { AppError, errorMessage } from '../core/errors'
import type { ExecCredentialPluginPolicy } from './credentialLibrary'
import { invalidPolicy, readKuberc } from './kuberc'

/**
 * Applies the kuberc's policy to a credential plugin. Returns what to start, or null if the program does not exist.
 * Under an allowlist that is a full path, so that a PATH in the kubeconfig cannot select another program.
 */
export async function permittedCommand(command: string, owner: string): Promise<string | null> {
  const kuberc = readKuberc(process.env)
  if (kuberc === null) return command
  const denial = (reason: string) =>
    new AppError('UNAUTHENTICATED', `The credential plugin ${command} of ${owner} is not allowed, because ${reason}.`)
  if ('problem' in kuberc) throw denial(kuberc.problem)
  const { lookPath, validateExecCredentialPluginPolicy } = await import('./credentialLibrary')
  // The library checks the types at run time.
  const policy = {
    credentialPluginPolicy: kuberc.policy,
    credentialPluginAllowlist: kuberc.allowlist,
  } as ExecCredentialPluginPolicy
  try {
    validateExecCredentialPluginPolicy(policy)
  } catch (error) {
    throw denial(invalidPolicy(kuberc.path, errorMessage(error)))
  }
  if (policy.credentialPluginPolicy === 'DenyAll') throw denial(`credentialPluginPolicy is DenyAll in ${kuberc.path}`)
  if (policy.credentialPluginAllowlist == null) return command
  const entries = policy.credentialPluginAllowlist.map((entry) => entry.command || entry.name || '')
  const path = lookPath(command)
  // In kubectl, a relative path matches nothing.
  const matches = (entry: string) =>
    (isAbsolute(entry) || basename(entry) === entry) && (path === null ? entry === command : lookPath(entry) === path)
  if (!entries.some(matches))
    throw denial(`${path ?? command} is not in the credentialPluginAllowlist in ${kuberc.path}`)
  return path
}
