import { z } from 'zod'
import { grant } from '../../contract'
import { clientAuthMethods } from '../access/accessSettings'
import { list, optionalKey, quantity, text } from './schemaParts'

const sessions = z.strictObject({
  idle: optionalKey(quantity, 'A session expires after this period of inactivity.', '7d'),
  max: optionalKey(quantity, 'Maximum session lifetime.', '30d'),
})

const oidc = z.strictObject({
  issuer: z
    .url({ protocol: /^https?$/ })
    .describe('Issuer URL of the identity provider. It must serve `/.well-known/openid-configuration`.'),
  clientId: text.describe('Client ID registered with the identity provider.'),
  clientSecret: optionalKey(text, 'Client secret. Prefer `clientSecretFile` or `clientSecretEnv`.'),
  clientSecretFile: optionalKey(text, 'File that contains the client secret.'),
  clientSecretEnv: optionalKey(text, 'Environment variable that contains the client secret.'),
  clientAuthMethod: optionalKey(
    z.enum(clientAuthMethods),
    'How the client secret is sent to the token endpoint.',
    '`client_secret_basic`, unless the provider needs `client_secret_post`',
  ),
  scopes: optionalKey(list, 'Scopes to request.', 'openid, profile, email'),
  groupsClaim: optionalKey(text, 'Claim that lists the groups of a user, such as `realm_access.roles`.', 'groups'),
  name: optionalKey(text, 'Provider name shown on the sign-in button.', 'the issuer host name'),
})

const proxyIdentity = z.strictObject({
  userHeader: text.describe('Header that contains the user name, such as `X-Forwarded-Email`.'),
  groupsHeader: optionalKey(text, 'Header that contains a comma-separated list of groups.'),
  emailHeader: optionalKey(text, 'Header that contains a verified email address, for `email` and `domain` entries.'),
})

const groupGrant = z.strictObject({
  group: optionalKey(text, 'Group name at the identity provider or proxy. `*` matches all users.'),
  email: optionalKey(text, 'Verified email address of one user.'),
  domain: optionalKey(
    text,
    'Domain of verified email addresses, without its subdomains. For Google, the Workspace domain.',
  ),
  role: grant.shape.role,
  clusters: optionalKey(z.array(text).min(1), 'Limits access to these clusters.', 'all'),
  namespaces: optionalKey(z.array(text).min(1), 'Limits access to these namespaces.', 'all'),
})

export const access = z.strictObject({
  signIn: optionalKey(z.boolean(), "Requires sign-in even on loopback, and from the server's own account.", 'false'),
  openMetrics: optionalKey(z.boolean(), 'Serves `/metrics` without authentication.', 'false'),
  sessions: optionalKey(sessions, 'Session lifetimes.'),
  oidc: optionalKey(oidc, 'Single sign-on (SSO) with OpenID Connect.'),
  proxyIdentity: optionalKey(proxyIdentity, 'Authentication by a reverse proxy listed in `trustedProxies`.'),
  groups: optionalKey(
    z.array(groupGrant).min(1).max(500),
    'Assigns roles to OIDC and proxy users. Each entry has one of `group`, `email` and `domain`. The first matching entry applies. Users who match none are denied access.',
  ),
})
