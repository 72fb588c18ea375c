import { z } from 'zod'
import { grant } from '../contract'
import { clientAuthMethods } from './accessSettings'
import { list, may, quantity, text } from './schemaParts'

const sessions = z.strictObject({
  idle: may(quantity, 'A session expires after this period of inactivity.', '7d'),
  max: may(quantity, 'Maximum session lifetime.', '30d'),
})

const oidc = z.strictObject({
  issuer: z
    .url({ protocol: /^https?$/ })
    .describe('Issuer URL of the identity provider. It must serve `/.well-known/openid-configuration`.'),
  clientId: text.describe('Client ID registered with the identity provider.'),
  clientSecret: may(text, 'Client secret. Prefer `clientSecretFile` or `clientSecretEnv`.'),
  clientSecretFile: may(text, 'File that contains the client secret.'),
  clientSecretEnv: may(text, 'Environment variable that contains the client secret.'),
  clientAuthMethod: may(
    z.enum(clientAuthMethods),
    'How the client secret is sent to the token endpoint.',
    '`client_secret_basic`, unless the provider needs `client_secret_post`',
  ),
  scopes: may(list, 'Scopes to request.', 'openid, profile, email'),
  groupsClaim: may(text, 'Claim that lists the groups of a user, such as `realm_access.roles`.', 'groups'),
  name: may(text, 'Provider name shown on the sign-in button.', 'the issuer host name'),
})

const proxyIdentity = z.strictObject({
  userHeader: text.describe('Header that contains the user name, such as `X-Forwarded-Email`.'),
  groupsHeader: may(text, 'Header that contains a comma-separated list of groups.'),
  emailHeader: may(text, 'Header that contains a verified email address, for `email` and `domain` entries.'),
})

const groupGrant = z.strictObject({
  group: may(text, 'Group name at the identity provider or proxy. `*` matches all users.'),
  email: may(text, 'Verified email address of one user.'),
  domain: may(text, 'Domain of verified email addresses, without its subdomains. For Google, the Workspace domain.'),
  role: grant.shape.role,
  clusters: may(z.array(text).min(1), 'Limits access to these clusters.', 'all'),
  namespaces: may(z.array(text).min(1), 'Limits access to these namespaces.', 'all'),
})

export const access = z.strictObject({
  signIn: may(z.boolean(), 'Requires sign-in even if the web UI is reachable only from localhost.', 'false'),
  openMetrics: may(z.boolean(), 'Serves `/metrics` without authentication.', 'false'),
  sessions: may(sessions, 'Session lifetimes.'),
  oidc: may(oidc, 'Single sign-on (SSO) with OpenID Connect.'),
  proxyIdentity: may(proxyIdentity, 'Authentication by a reverse proxy listed in `trustedProxies`.'),
  groups: may(
    z.array(groupGrant).min(1).max(500),
    'Assigns roles to OIDC and proxy users. Each entry has one of `group`, `email` and `domain`. The first matching entry applies. Users who match none are denied access.',
  ),
})

/** The keys of each section of `access`, for suggestions after a typing mistake. */
export const accessKeys = {
  access: Object.keys(access.shape),
  sessions: Object.keys(sessions.shape),
  oidc: Object.keys(oidc.shape),
  proxyIdentity: Object.keys(proxyIdentity.shape),
  groups: Object.keys(groupGrant.shape),
}
