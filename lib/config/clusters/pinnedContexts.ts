/**
 * The current context that each kubeconfig had when this process first read it. A cluster without a context setting
 * keeps that one, so that `kubectl config use-context` never redirects a recording.
 */
const pinned = new Map<string, string>()

export function pinContext(kubeconfig: string, name: string): void {
  if (!pinned.has(kubeconfig)) pinned.set(kubeconfig, name)
}

export const pinnedContext = (kubeconfig: string): string | null => pinned.get(kubeconfig) ?? null
