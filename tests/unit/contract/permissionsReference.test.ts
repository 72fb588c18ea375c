import { expect, it } from 'vitest'
import type { z } from 'zod'
import { type ApiEndpoint, endpoints } from '@/lib/contract'
import { endpointDenialReason } from '@/lib/contract/access/permissions'
import { code, generatedNotice } from '../../support/generators/referencePage'

type AnyEndpoint = ApiEndpoint<z.ZodObject, z.ZodObject, unknown>

const headings: Record<AnyEndpoint['needs'], string> = {
  anyone: 'No authentication required',
  viewer: 'Viewer, editor or admin',
  editor: 'Editor or admin',
  admin: 'Admin',
  sender: 'Sender token or admin',
}

const limits = {
  clusters: { clusters: ['prod'], namespaces: null },
  namespaces: { clusters: null, namespaces: ['shop'] },
}

/** Uses the server's own permission check, so the reference page cannot disagree with the server. */
function restriction(endpoint: AnyEndpoint): string {
  const denied = Object.entries(limits)
    .filter(([, limit]) => endpointDenialReason(endpoint, { role: 'admin', ...limit }) !== null)
    .map(([name]) => name)
  return denied.length === 0 ? '### Allowed for limited callers' : `### Denied if limited to ${denied.join(' or ')}`
}

/** The methods of one path share an item. */
function itemsOf(group: readonly AnyEndpoint[]): string[] {
  return [...new Set(group.map(({ path }) => path))].map((path) => {
    const methods = group.filter((endpoint) => endpoint.path === path).map(({ method = 'GET' }) => method)
    return `- ${methods.join(', ')} ${code(path)}`
  })
}

it('docs/reference/permissions.md matches the permissions of each endpoint', async () => {
  const sections = Object.entries(headings).flatMap(([role, heading]) => {
    const ofRole = Object.values<AnyEndpoint>(endpoints).filter(({ needs }) => needs === role)
    const groups = [...new Set(ofRole.map(restriction))].flatMap((text) => [
      text,
      itemsOf(ofRole.filter((endpoint) => restriction(endpoint) === text)).join('\n'),
    ])
    return [`## ${heading}`, ...groups]
  })
  const page = `# Permissions

${generatedNotice('permissionsReference')}

This page lists every endpoint under the [role](../operations/authentication.md#roles) that it needs. If a caller is limited to
clusters or namespaces, an allowed request covers only those. The [OpenAPI document](api.md) describes each endpoint.

${sections.join('\n\n')}
`
  await expect(page).toMatchFileSnapshot('../../../docs/reference/permissions.md')
})
