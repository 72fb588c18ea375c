import type { BuiltInResource } from './builtInResources'

export const openShiftPrefix = 'openshift.io'

const paths: readonly [path: string, group: string, namespaced: boolean, plural?: string][] = [
  ['brokertemplateinstances', 'template', false],
  ['buildconfigs', 'build', true],
  ['builds', 'build', true],
  ['deploymentconfigs', 'apps', true],
  ['groups', 'user', false],
  ['images', 'image', false],
  ['imagestreams', 'image', true],
  ['oauth/accesstokens', 'oauth', false, 'oauthaccesstokens'],
  ['oauth/authorizetokens', 'oauth', false, 'oauthauthorizetokens'],
  ['oauth/clientauthorizations', 'oauth', false, 'oauthclientauthorizations'],
  ['oauth/clients', 'oauth', false, 'oauthclients'],
  ['rangeallocations', 'security', false],
  ['routes', 'route', true],
  ['templateinstances', 'template', true],
  ['templates', 'template', true],
  ['useridentities', 'user', false, 'identities'],
  ['users', 'user', false],
]

/**
 * The keys that OpenShift's API servers write do not contain the API group. This map adds the group to each resource
 * name, so that the name matches the one in the audit log and in changes recorded through the API server.
 */
export const openShiftResources: ReadonlyMap<string, BuiltInResource> = new Map(
  paths.map(([path, name, namespaced, plural = path]) => {
    const group = `${name}.openshift.io`
    return [path, { resource: `${plural}.${group}`, group, namespaced }]
  }),
)
