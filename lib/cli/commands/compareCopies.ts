import { clusterOption } from '../chosenCluster'
import { command } from '../command'
import { formatOptions, sourceOptions } from '../queryCommand'
import { runWithCleanup } from '../runInterruptible'

export const compareCopies = command(
  {
    name: 'compare-copies',
    summary: "check copies of the members' data, and name the best one",
    about:
      'Checks each copy without etcd, and names the intact one with the highest revision. It excludes a copy that is ' +
      'damaged, or that disagrees with the other copies or with the recorded history. It reports nothing to a server.',
    arguments: {
      copies: {
        placeholder: 'COPY',
        help: "a stopped member's data directory, an archive of one, or a snapshot",
        repeats: true,
        completes: 'file',
      },
    },
    options: {
      save: {
        value: 'FILE',
        help: 'write the best copy to this new file, as a snapshot with a checksum',
        completes: 'file',
      },
      expect: { value: 'COPY', help: 'fail unless this copy is as good as the best', completes: 'file' },
      unanimous: { help: 'fail unless all copies are intact and agree with each other' },
      cluster: { ...clusterOption.cluster, help: 'also compare the copies with the history of this cluster' },
      ...formatOptions,
      ...sourceOptions,
    },
    examples: [
      {
        line: 'etcdscope compare-copies --save best.db m1.tar.gz m2.tar.gz',
        description: 'save the newer of two copies for a restore',
      },
    ],
    exitCodes: { 0: 'a best copy was named', 1: 'no copy can be chosen, or --expect or --unanimous is not met' },
  },
  ({ copies, json, output, unanimous, ...flags }, context) =>
    runWithCleanup(context.abort, async () => {
      const { runComparison } = await import('../backupCheck/runComparison')
      const asJson = json || output === 'json'
      return runComparison([...new Set(copies)], { ...flags, asJson, isUnanimous: unanimous === true }, context).catch(
        (error: unknown) => {
          // An aborted command would otherwise exit with 0, and the next step would run.
          if (context.abort.signal.aborted) return 1
          throw error
        },
      )
    }),
)
