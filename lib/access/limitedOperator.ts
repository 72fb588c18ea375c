import { type Grant, needsAllClustersMessage } from '../contract'
import { AppError } from '../core/errors'
import type { ClusterRef, OperatorWriter, SavedRule, SilenceRow, StoreReader } from '../store'
import { canAccessCluster, isLimited } from './caller'

/**
 * Restricts writes to the clusters and namespaces of a grant. As in `limitedReader`, every method is listed explicitly.
 * Operations that affect all clusters are denied.
 */
export function limitedOperator(operator: OperatorWriter, reader: StoreReader, grant: Grant): OperatorWriter {
  if (!isLimited(grant)) return operator
  const deny = () => Promise.reject(permissionDenied(needsAllClustersMessage))
  const ownsCluster = ({ name }: ClusterRef) => grant.namespaces === null && canAccessCluster(grant, name)

  async function checkRule(id: string, document: unknown): Promise<void> {
    const before = (await reader.alertRules()).find((row) => row.id === id)
    const documents = [...(before === undefined ? [] : [before.document]), ...(document === null ? [] : [document])]
    // Deny built-in rules, because they apply to all clusters. They are recognized by ID, because a built-in rule has
    // no stored document until it is edited.
    const isAllowed =
      documents.length > 0 && !id.startsWith('builtin') && documents.every((one) => isRuleWithinGrant(grant, one))
    if (!isAllowed)
      throw permissionDenied(
        'You can only manage rules that are limited to your clusters. List only your clusters under "clusters".',
      )
  }

  async function saveAlertRule(rule: SavedRule): Promise<void> {
    if (rule.source === 'builtin') throw permissionDenied(needsAllClustersMessage)
    await checkRule(rule.id, rule.document)
    await operator.saveAlertRule(rule)
  }

  async function checkSilence(silence: SilenceRow | null): Promise<void> {
    if (silence !== null && isSilenceWithinGrant(grant, silence)) return
    const labels = [
      ...(grant.clusters === null ? [] : ['cluster']),
      ...(grant.namespaces === null ? [] : ['namespace']),
    ]
    throw permissionDenied(
      `You can only manage silences that are limited to alerts you can access. Match the ${labels.join(' and ')} with "=".`,
    )
  }

  return {
    as: (name) => limitedOperator(operator.as(name), reader, grant),
    close: operator.close,
    saveAlertRule,
    saveTogether: ({ rule, channels, silences }) =>
      rule === null || channels.length > 0 || silences.length > 0 ? deny() : saveAlertRule(rule).then(() => true),
    async deleteAlertRule(id) {
      await checkRule(id, null)
      return operator.deleteAlertRule(id)
    },
    async saveSilence(silence) {
      const before = await reader.silence(silence.id)
      if (before !== null) await checkSilence(before)
      await checkSilence(silence)
      await operator.saveSilence(silence)
    },
    async deleteSilence(id) {
      await checkSilence(await reader.silence(id))
      return operator.deleteSilence(id)
    },
    async acknowledgeAlert(alertId, acknowledged) {
      const alert = await reader.alert(alertId)
      const isAllowed =
        alert !== null &&
        canAccessCluster(grant, alert.cluster.name) &&
        (grant.namespaces?.includes(alert.labels.namespace ?? '') ?? true)
      return isAllowed && operator.acknowledgeAlert(alertId, acknowledged)
    },
    setRetentionPolicy: (cluster, ...rest) =>
      ownsCluster(cluster) ? operator.setRetentionPolicy(cluster, ...rest) : deny(),
    addIncidentNote: (cluster, ...rest) => (ownsCluster(cluster) ? operator.addIncidentNote(cluster, ...rest) : deny()),
    recordUnsealing: (cluster, purpose) => (ownsCluster(cluster) ? operator.recordUnsealing(cluster, purpose) : deny()),
    saveChannel: deny,
    resealChannel: deny,
    deleteChannel: deny,
    recordChannelTest: deny,
    saveUser: deny,
    deleteUser: deny,
    endSessions: deny,
    addLink: deny,
    useLink: deny,
    createToken: deny,
    deleteToken: deny,
    recordConnection: (cluster, what) => (ownsCluster(cluster) ? operator.recordConnection(cluster, what) : deny()),
    renameCluster: deny,
    archiveCluster: deny,
    acceptRole: deny,
    deleteCluster: deny,
  }
}

function isRuleWithinGrant(grant: Grant, document: unknown): boolean {
  if (grant.namespaces !== null) return false
  const clusters = typeof document === 'object' && document !== null && 'clusters' in document ? document.clusters : []
  if (!Array.isArray(clusters)) return false
  return clusters.length > 0 && clusters.every((name) => canAccessCluster(grant, String(name)))
}

/** Returns true if the silence can only match alerts that the grant covers. */
function isSilenceWithinGrant({ clusters, namespaces }: Grant, { matchers }: Pick<SilenceRow, 'matchers'>): boolean {
  const isLimitedTo = (label: string, allowed: readonly string[] | null) =>
    allowed === null || matchers.some(({ name, op, value }) => name === label && op === '=' && allowed.includes(value))
  return isLimitedTo('cluster', clusters) && isLimitedTo('namespace', namespaces)
}

/** Returns true if the grant may see the silence. The silence must name no cluster or namespace outside the grant. */
export function isSilenceShown({ clusters, namespaces }: Grant, { matchers }: Pick<SilenceRow, 'matchers'>): boolean {
  const limits = { cluster: clusters, namespace: namespaces } as const
  // Without a namespace, any other label can name an object or a rule outside the grant.
  const hasNames = matchers.some(({ name }) => name !== 'cluster' && name !== 'severity')
  if (namespaces !== null && hasNames && !matchers.some(({ name }) => name === 'namespace')) return false
  return matchers.every(({ name, op, value }) => {
    const allowed = name === 'cluster' || name === 'namespace' ? limits[name] : null
    return allowed === null || (op === '=' && allowed.includes(value))
  })
}

function permissionDenied(message: string): AppError {
  return new AppError('PERMISSION_DENIED', message)
}
