import { type ContextTarget, kubectl } from '../format/clusterCommands'
import { sh } from '../format/shellQuote'

/** The steps that unblock a controller which will never continue by itself. */

export type Remedy = { readonly namespace: string; readonly name: string } & (
  | { readonly type: 'delete-pod'; readonly templateHash: string }
  | { readonly type: 'recreate' | 'stop-first' }
)

const strategies = {
  recreate: { type: 'Recreate', rollingUpdate: null },
  'stop-first': { rollingUpdate: { maxUnavailable: 1 } },
}

/** The text names only objects, so a notification can quote it. */
export function describeRemedy(remedy: Remedy, target: ContextTarget): { text: string; command: string } {
  const { namespace, name } = remedy
  if (remedy.type === 'delete-pod') {
    // The replacement has the same name, so the hash keeps a repeated command from deleting it.
    const selectors = [
      `--field-selector=metadata.name=${name}`,
      '-l',
      `controller-revision-hash=${remedy.templateHash}`,
    ]
    return {
      text: `Delete Pod ${namespace}/${name}, so that it is created again from the new template.`,
      command: sh`${kubectl(target)} delete pod -n ${namespace} ${selectors}`.text,
    }
  }
  const patch = JSON.stringify({ spec: { strategy: strategies[remedy.type] } })
  return {
    text:
      remedy.type === 'recreate'
        ? `Give Deployment ${namespace}/${name} the strategy Recreate, also in its source. It then has no Pod for a short time in each rollout.`
        : `Set maxUnavailable of Deployment ${namespace}/${name} to 1, also in its source, so that an old Pod stops first.`,
    command: sh`${kubectl(target)} patch ${`deployment/${name}`} -n ${namespace} --type=merge -p ${patch}`.text,
  }
}
