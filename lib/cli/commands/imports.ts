import { command } from '../command'

const importOptions = {
  cluster: { short: 'c', value: 'NAME', help: 'cluster to import into (required)', needed: true },
} as const

export const importSnapshot = command(
  {
    name: 'import-snapshot',
    summary: 'import an etcd snapshot as an archived cluster',
    about:
      'You can import while etcdscope is running. Import snapshots of ' +
      'the same cluster oldest first. To resume an interrupted import, run the command again.',
    arguments: {
      file: {
        placeholder: 'FILE',
        help: 'a snapshot (optionally compressed), or the data directory of a stopped member',
        completes: 'file',
      },
    },
    options: importOptions,
    examples: [
      { line: 'etcdscope import-snapshot monday.db --cluster prod-archive', description: 'import an etcd backup' },
    ],
  },
  async (values) => {
    const { importSnapshotFile } = await import('../../runtime/importCommand')
    await importSnapshotFile(values)
  },
)

export const importMetrics = command(
  {
    name: 'import-metrics',
    summary: 'import etcd metrics from Prometheus',
    about: 'Adds earlier metrics to a recorded cluster, or creates an archived cluster.',
    arguments: {
      file: {
        placeholder: 'FILE',
        help:
          'OpenMetrics or Prometheus text, range query JSON, a VictoriaMetrics export, or a saved /metrics ' +
          'response (optionally gzipped)',
        completes: 'file',
      },
    },
    options: {
      ...importOptions,
      match: {
        value: 'NAME=VALUE',
        isList: true,
        help: 'import only series with this label, if the file covers several clusters',
      },
      instance: { value: 'ADDRESS', help: 'member address for samples that do not identify their member' },
      time: { value: 'TIME', help: 'time for samples without a timestamp' },
    },
    examples: [
      {
        line: 'etcdscope import-metrics etcd.txt.gz --cluster prod',
        description: 'add metrics from before etcdscope was installed',
      },
    ],
  },
  async (values) => {
    const { importMetricsFile } = await import('../../runtime/importCommand')
    await importMetricsFile(values)
  },
)

export const importLog = command(
  {
    name: 'import-log',
    summary: 'import the log of an etcd member',
    about: 'The cluster must already be recorded. Lines that are already stored are skipped.',
    arguments: {
      file: {
        placeholder: 'FILE',
        help: "etcd's log, or the output of kubectl logs or journalctl (optionally gzipped)",
        completes: 'file',
      },
    },
    options: {
      ...importOptions,
      member: { value: 'NAME', help: 'the member that wrote the log, if the file does not show it' },
      'time-zone': { value: 'ZONE', help: 'time zone of lines that state none, such as UTC (default: local)' },
    },
    examples: [
      {
        line: 'etcdscope import-log etcd.log --cluster prod --member etcd-1',
        description: 'add the log of a past incident',
      },
    ],
  },
  async (values) => {
    const { importLogFile } = await import('../../runtime/importCommand')
    await importLogFile({ ...values, timeZone: values['time-zone'] })
  },
)

export const importAudit = command(
  {
    name: 'import-audit',
    summary: 'import a Kubernetes audit log',
    about: 'The cluster must already be recorded. Duplicate events are skipped.',
    arguments: {
      file: {
        placeholder: 'FILE',
        help: 'audit.log, or an export from CloudWatch, Azure Monitor or Google Cloud Logging (optionally gzipped)',
        completes: 'file',
      },
    },
    options: {
      ...importOptions,
      'source-cluster': { value: 'NAME', help: 'the GKE or AKS cluster to import, if the export contains several' },
    },
    examples: [
      {
        line: 'etcdscope import-audit audit.log.gz --cluster prod',
        description: 'attribute recorded changes to users',
      },
    ],
  },
  async (values) => {
    const { importAuditFile } = await import('../../runtime/importCommand')
    await importAuditFile({ ...values, sourceCluster: values['source-cluster'] })
  },
)
