/** The text format 0.0.4 of Prometheus: https://prometheus.io/docs/instrumenting/exposition_formats/ */

export interface ExportedSample {
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

export interface Family {
  readonly name: string
  readonly type: 'gauge' | 'counter'
  readonly help: string
  /** The label names are declared, because the Grafana dashboard and metrics reference need them without samples. */
  readonly labelNames: readonly string[]
  readonly samples: readonly ExportedSample[]
}

export function family(
  name: string,
  type: Family['type'],
  help: string,
  samples: readonly ExportedSample[],
  labelNames: readonly string[] = [],
): Family {
  return { name, type, help, labelNames, samples }
}

/** Declares a label that all samples of these families have. */
export function withLabel(name: string, families: readonly Family[]): Family[] {
  return families.map((one) => ({ ...one, labelNames: [name, ...one.labelNames] }))
}

/** Families without any known value are omitted. */
export function printFamilies(families: readonly Family[]): string {
  return families.map(printFamily).join('')
}

function printFamily({ name, type, help, samples }: Family): string {
  const known = samples.filter((sample) => !Number.isNaN(sample.value))
  if (known.length === 0) return ''
  const lines = known.map((sample) => `${name}${printLabels(sample.labels)} ${printValue(sample.value)}`)
  return `# HELP ${name} ${escapeHelp(help)}\n# TYPE ${name} ${type}\n${lines.join('\n')}\n`
}

function printLabels(labels: ExportedSample['labels']): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`)
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

function printValue(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return '+Inf'
  return value === Number.NEGATIVE_INFINITY ? '-Inf' : String(value)
}

function escapeHelp(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}

function escapeLabel(text: string): string {
  return escapeHelp(text).replaceAll('"', '\\"')
}
