import type { SessionResponse } from '../../contract'
import { hasAdmin } from '../signInLink'
import type { AccessScope } from './accessScope'

export async function session({ access, caller }: Pick<AccessScope, 'access' | 'caller'>): Promise<SessionResponse> {
  const { name, via, role, clusters, namespaces, hasPassword = false } = caller
  const { signIn: needed, ownerOnly } = access.settings
  const provider = access.settings.oidc?.name ?? null
  return {
    signIn: { needed, ownerOnly, provider, firstAdmin: needed && via === 'nobody' && !(await hasAdmin(access.store)) },
    user: via === 'nobody' ? null : { name, via, role, clusters, namespaces, hasPassword },
  }
}
