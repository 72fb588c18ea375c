import { badRequest } from '../../core/errors'
import { clusterOption } from '../chosenCluster'
import { command } from '../command'
import { sourceOptions } from '../queryCommand'
import { epochOption, parseRevisionOrTime } from '../timeOptions'

export const asOf = command(
  {
    name: 'as-of',
    summary: 'run kubectl, k9s or a shell against the cluster as it was',
    about:
      'Serves a read-only Kubernetes API from the history while the command runs, and returns its exit code. ' +
      'The command gets a private kubeconfig. No cluster is contacted.',
    arguments: {
      at: {
        placeholder: 'REV|TIME',
        help: 'a revision (12345) or a time (03:00, 1h, 2026-01-31 14:00); optional with --snapshot',
        optional: true,
        isTime: true,
      },
      program: {
        placeholder: '-- COMMAND...',
        help: 'the command to run (default: your shell)',
        optional: true,
        followsDashes: true,
      },
    },
    options: {
      snapshot: {
        value: 'FILE',
        help: 'read an etcd snapshot or data directory instead of the history',
        completes: 'file',
      },
      ...epochOption,
      ...clusterOption,
      ...sourceOptions,
    },
    examples: [
      {
        line: 'etcdscope as-of 03:00 -- kubectl describe pod web-7d4b9-x2k -n shop',
        description: 'look at a Pod that is gone',
      },
      { line: 'etcdscope as-of 5901 -c prod -- k9s', description: 'browse the cluster at a revision' },
      {
        line: 'etcdscope as-of --snapshot monday.db -- kubectl get deploy -A',
        description: 'look into an etcd backup',
      },
    ],
  },
  async (given, context) => {
    if (given.at === undefined && given.snapshot === undefined)
      throw badRequest(
        'REV|TIME',
        'Name a time, a revision or --snapshot, as in: etcdscope as-of 03:00 -- kubectl get pods',
      )
    const other = (['cluster', 'server', 'token'] as const).find((name) => given[name] !== undefined)
    if (given.snapshot !== undefined && other)
      throw badRequest(`--${other}`, `--${other} cannot be combined with --snapshot.`)
    const at = parseRevisionOrTime(given.at, 'at', 'REV|TIME') ?? 'now'
    const { runAsOf } = await import('../runAsOf')
    return runAsOf({ ...given, at }, context)
  },
)
