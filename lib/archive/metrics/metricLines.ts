import { badFile } from '../badFile'
import { type LastLineHandler, textLines } from '../textLines'

/** Yields a metrics file as Prometheus text lines. It converts range query JSON and VictoriaMetrics exports. */
export async function* metricLines(
  file: string,
  signal: AbortSignal,
  openEnd?: LastLineHandler,
): AsyncGenerator<readonly string[]> {
  let format: 'text' | 'series' | 'answer' | null = null
  const responseLines: string[] = []
  for await (const lines of textLines(file, signal, { openEnd })) {
    format ??= detectFormat(lines.find((line) => line.trim() !== '') ?? '', file)
    if (format === 'text') yield lines
    else if (format === 'series') yield lines.flatMap((line) => (line.trim() === '' ? [] : seriesLines(line, file)))
    else responseLines.push(...lines)
  }
  // Add `# EOF`, so that the file is not rejected as truncated. JSON that parses is known to be complete.
  if (format === 'answer') yield [...rangeQueryLines(responseLines.join('\n'), file), '# EOF']
}

function detectFormat(line: string, file: string): 'text' | 'series' | 'answer' {
  if (/^\s*\{\s*"metric"\s*:/.test(line)) return 'series'
  if (/^\s*\{\s*("(status|data)"|$)/.test(line)) return 'answer'
  if (/^"?(time|date|series)"?\s*[,;\t]/i.test(line)) {
    throw unreadable(file, 'is a chart export with rounded values. Export the metrics with promtool tsdb dump')
  }
  return 'text'
}

const unreadable = (file: string, what: string) => badFile(`${file} ${what}. Nothing was imported.`)

interface JsonSeries {
  readonly metric?: Readonly<Record<string, string>>
  readonly values?: readonly unknown[]
  readonly histograms?: readonly unknown[]
  readonly timestamps?: readonly number[]
}

/** Converts a line of VictoriaMetrics' /api/v1/export. It has parallel arrays of values and millisecond times. */
function seriesLines(line: string, file: string): string[] {
  const { metric = {}, values = [], timestamps = [] } = parsed(line, file) as JsonSeries
  const name = formatLabels(metric)
  return values.map((value, at) => `${name} ${value ?? 'NaN'} ${timestamps[at]}`)
}

/** Converts a response of Prometheus' /api/v1/query_range, which has pairs of seconds and string values. */
function rangeQueryLines(text: string, file: string): string[] {
  const { data } = parsed(text, file) as { data?: { resultType?: string; result?: readonly JsonSeries[] } }
  if (data?.resultType !== 'matrix' || !Array.isArray(data.result)) {
    throw unreadable(file, 'contains no range query results. Export them from /api/v1/query_range')
  }
  return data.result.flatMap(({ metric = {}, values = [], histograms = [] }: JsonSeries) => {
    const name = formatLabels(metric)
    const lines = values.map((pair) => {
      const [seconds, value] = Array.isArray(pair) ? pair : []
      return `${name} ${value} ${seconds}`
    })
    // A native histogram has braces in place of its value.
    return [...lines, ...histograms.map(() => `${name} {}`)]
  })
}

function parsed(text: string, file: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    throw unreadable(file, `contains truncated or invalid JSON (${error instanceof Error ? error.message : error})`)
  }
}

function formatLabels(metric: Readonly<Record<string, string>>): string {
  const quoted = (text: string) => `"${text.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`
  const labels = Object.entries(metric).map(([name, value]) =>
    name === '__name__' ? `__name__=${quoted(value)}` : `${quoted(name)}=${quoted(value)}`,
  )
  return `{${labels.join(',')}}`
}
