import type { Command, CommandSpec, OptionSpec } from './command'
import { exitCodeDescriptions } from './exitCodes'
import { usageOf } from './parseCommandLine'

/** Help always has 80 columns, because it is read in pagers and copied into tickets. */
const columns = 80

const environment = [
  [
    'ETCDCTL_ENDPOINTS',
    'etcd endpoints to watch; ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY, ETCDCTL_USER and ETCDCTL_PASSWORD also work ' +
      'as in etcdctl',
  ],
  ['ETCDCTL_DISCOVERY_SRV', 'domain whose SRV records list the members'],
  [
    'ETCDSCOPE_KUBECONFIG, ETCDSCOPE_KUBE_CONTEXT, ETCDSCOPE_IN_CLUSTER=1',
    'record through the Kubernetes API server if etcd is not reachable',
  ],
  ['ETCDSCOPE_CONFIG', 'path of the YAML configuration file'],
  ['ETCDSCOPE_CLUSTER', 'cluster name (default: "default")'],
  ['ETCDSCOPE_DEMO=1', 'run the demo even if a cluster is configured'],
  ['DATABASE_URL', 'file:PATH or a postgresql:// URL'],
  ['HOST, PORT', 'listen address (default: 127.0.0.1, 4380)'],
  ['ETCDSCOPE_LOG=json', 'write logs as JSON lines'],
  ['OTEL_EXPORTER_OTLP_ENDPOINT', 'send OpenTelemetry traces to this endpoint'],
  ['ETCDSCOPE_URL, ETCDSCOPE_TOKEN', 'query a running etcdscope instead of the database'],
]

export function overallHelp(commands: readonly Command[]): string {
  const rows = commands.filter(({ spec }) => spec.hidden !== true).map(({ spec }) => [spec.name, spec.summary] as const)
  return [
    'etcdscope records the revisions, leader changes and workloads of etcd clusters.',
    '',
    'usage: etcdscope [command] [options]',
    '',
    ...twoColumns(rows),
    '',
    ...twoColumns([
      ['--context NAME', 'connect a Kubernetes cluster unless it is saved, and serve the web UI'],
      ['--no-open', 'do not open the browser at the first start (or set ETCDSCOPE_NO_OPEN=1)'],
      ['COMMAND --help', 'show the options and examples for a command'],
      ['--version', 'print the version'],
    ]),
    '',
    'environment variables:',
    ...twoColumns(environment),
    '',
    'A .env file in the working directory can set all of these except OTEL_*.',
    'Without a cluster or a configuration file, etcdscope starts a demo cluster.',
    '',
  ].join('\n')
}

export function commandHelp(spec: CommandSpec): string {
  const { summary, about } = spec
  const options = Object.entries(spec.options ?? {}).map(([name, option]) => [formatOption(name, option), option.help])
  const parts = [
    ['usage', [usageOf(spec)]],
    ['arguments', twoColumns(Object.values(spec.arguments ?? {}).map(({ placeholder: shown, help }) => [shown, help]))],
    ['options', twoColumns(options)],
    ['examples', spec.examples.flatMap(({ line, description: does }) => [`  # ${does}`, `  ${line}`])],
    ['exit codes', twoColumns(Object.entries({ ...exitCodeDescriptions, ...spec.exitCodes }))],
  ] as const
  const [usage, ...rest] = parts.filter(([, lines]) => lines.length > 0)
  return [
    ...wrapped(`${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`, columns),
    ...(about === undefined ? [] : wrapped(about, columns)),
    '',
    `usage: ${usage?.[1].join('') ?? ''}`,
    ...rest.flatMap(([title, lines]) => ['', `${title}:`, ...lines]),
    '',
  ].join('\n')
}

/** Formats an option, such as `-c, --cluster NAME`. */
export function formatOption(name: string, { short, value }: OptionSpec): string {
  const long = value === undefined ? `--${name}` : `--${name} ${value}`
  return short === undefined ? `    ${long}` : `-${short}, ${long}`
}

const indent = 2
const minNameWidth = 14
const maxNameWidth = 24

/** Formats names and descriptions in two columns. A long name gets its own line. */
function twoColumns(rows: readonly (readonly [string, string] | readonly string[])[]): string[] {
  const widths = rows.map(([name = '']) => name.length).filter((width) => width <= maxNameWidth)
  const widest = Math.max(minNameWidth, ...widths)
  const at = indent + widest + 2
  return rows.flatMap(([name = '', text = '']) => {
    const lines = wrapped(text, columns - at).map((line) => ' '.repeat(at) + line)
    const head = ' '.repeat(indent) + name
    return name.length > widest ? [head, ...lines] : [head.padEnd(at) + (lines[0] ?? '').slice(at), ...lines.slice(1)]
  })
}

function wrapped(text: string, width: number): string[] {
  const lines: string[] = []
  for (const word of text.split(' ')) {
    const last = lines.at(-1)
    if (last === undefined || last.length + 1 + word.length > width) lines.push(word)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines
}
