import type { AlertRuleInput } from '../../contract'
import { convertGroups, groupLists, type Path } from '../../promql/ruleGroups'
import { formatLocation, parseYaml } from '../file/configFile'

/** Reads Prometheus rule files and `PrometheusRule` objects, for the configuration file and for the import. */

export interface ReadRules {
  /** `at` is the location of the rule. Names may repeat. */
  readonly rules: { readonly rule: AlertRuleInput; readonly at: string }[]
  /** One sentence for each rule that cannot be converted. */
  readonly problems: string[]
}

export function rulesOfGroups(groups: unknown, path: Path, where: (path: Path) => string): ReadRules {
  const { rules, problems } = convertGroups(groups, path)
  return {
    rules: rules.map((one) => ({ rule: one.rule, at: where(one.path) })),
    problems: problems.map((one) => `${where(one.path)}: ${one.reason}.`),
  }
}

const maxDocuments = 100

/** Reads all YAML documents of a file, and skips other Kubernetes objects. Returns null if it has no rule groups. */
export function rulesOfFile(fileName: string, text: string): ReadRules | null {
  const sources = text.split(/^(?=---(?:\s|$))/m)
  if (sources.length > maxDocuments) {
    return { rules: [], problems: [`${fileName} has more than ${maxDocuments} YAML documents.`] }
  }
  const read: ReadRules[] = []
  let linesBefore = 0
  for (const source of sources) {
    const { document, value, lines, fault } = parseYaml(source)
    const inFile = (at: string) => at.replace(/^ ?line (\d+)/, (_text, line) => ` line ${Number(line) + linesBefore}`)
    if (fault !== null) {
      return { rules: [], problems: [`${fileName}${inFile(fault.at)} is not valid YAML: ${fault.reason}.`] }
    }
    const where = (path: Path) => fileName + inFile(formatLocation('', document, lines, path))
    read.push(...groupLists(value).map(({ groups, path }) => rulesOfGroups(groups, path, where)))
    linesBefore += source.split('\n').length - 1
  }
  if (read.length === 0) return null
  return { rules: read.flatMap(({ rules }) => rules), problems: read.flatMap(({ problems }) => problems) }
}

const maxProblems = 10

/** Joins the problems into one message, so that a file can be corrected in one go. */
export function problemsText(problems: readonly string[]): string {
  const more = problems.length > maxProblems ? [`${problems.length - maxProblems} more rules are invalid.`] : []
  return [...problems.slice(0, maxProblems), ...more].join('\n')
}
