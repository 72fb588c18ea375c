import { prometheusGroup } from '../../contract/alerts/prometheusRules'
import { isJsonObject } from '../../core/json/jsonObject'
import { type FoundRule, type Path, problemOf, type ReadRules } from '../../promql/ruleGroups'
import { formatLocation, parseYaml } from '../file/configFile'

/** Finds Prometheus rules by their shape, so that any resource, ConfigMap or Helm values file can contain them. */

type Where = (path: Path) => string

const maxDocuments = 1_000
/** Helm values can contain a ConfigMap as text, which contains a rule file as text. */
const maxEmbedding = 2
const maxEmbeddedLength = 4_000_000

const isRule = (value: unknown) => isJsonObject(value) && typeof (value.alert ?? value.record) === 'string'
/** Returns the product whose own format a rule has. Such a rule is reported, so that it is not lost unnoticed. */
function otherFormatOf(rule: unknown): string | undefined {
  if (typeof rule === 'string') return /^ {0,20}ALERT \w+\s+IF\s/m.test(rule) ? 'Prometheus 1' : undefined
  if (!isJsonObject(rule)) return undefined
  if ('prom_ql' in rule) return 'Nightingale'
  return 'condition' in rule && Array.isArray(rule.data ?? rule.datas) ? 'Grafana' : undefined
}

function unsupportedRule(rule: unknown, where: Where): FoundRule | undefined {
  const format = otherFormatOf(rule)
  if (format === undefined) return undefined
  const problem = `${where([])}: the rule format of ${format} is not supported. Write the rule with alert and expr.`
  return { raw: { alert: isJsonObject(rule) ? (rule.title ?? rule.name) : null }, where, problem }
}

const within =
  (where: Where, ...outer: Path): Where =>
  (path) =>
    where([...outer, ...path])

export function rulesOfGroup(group: unknown, where: Where): FoundRule[] {
  const { data, error } = prometheusGroup.safeParse(group)
  const fault = error && problemOf(error, [])
  const problem = fault && `${where(fault.path)}: ${fault.reason}.`
  const rules: unknown[] = isJsonObject(group) && Array.isArray(group.rules) ? group.rules : fault ? [null] : []
  return rules.map((raw, index) => {
    const at = within(where, 'rules', index)
    return unsupportedRule(raw, at) ?? { raw, groupLabels: data?.labels, where: at, problem }
  })
}

/** Reads all YAML documents of a file. Returns null if it has neither rules nor a list of rule groups. */
export function rulesOfFile(fileName: string, fileText: string): FoundRule[] | null {
  const found: FoundRule[][] = []
  const fail = (problem: string, isUnreadable = true) =>
    void found.push([{ raw: null, where: () => fileName, problem, isUnreadable }])
  let embeddedLength = 0

  function readText(name: string, text: string, depth: number): undefined {
    const sources = text.split(/^(?=---(?:\s|$))/m)
    if (sources.length > maxDocuments) return fail(`${name} has more than ${maxDocuments} YAML documents.`)
    let linesRead = 0
    for (const source of sources) {
      const linesBefore = linesRead
      linesRead += source.split('\n').length - 1
      const { document, value, lines, fault } = parseYaml(source)
      const inFile = (at: string) => at.replace(/^ ?line (\d+)/, (_text, line) => ` line ${Number(line) + linesBefore}`)
      if (fault === null) search(value, (path) => name + inFile(formatLocation('', document, lines, path)), depth, true)
      // Embedded text is only suspected of being a rule file.
      else fail(`${name}${inFile(fault.at)} is not valid YAML: ${fault.reason}.${templateAdvice(source)}`, depth === 0)
    }
  }

  /** `groups` means rule groups at the top of a document or of a rule resource. Elsewhere, it can mean anything. */
  function search(value: unknown, where: Where, depth: number, hasGroups: boolean): undefined {
    if (typeof value === 'string') {
      // YAML aliases can repeat one text many times.
      embeddedLength += value.length
      if (
        embeddedLength <= maxEmbeddedLength &&
        depth < maxEmbedding &&
        /\b(alert|record|datasourceUid)"?:/.test(value) &&
        /\bexpr"?:/.test(value)
      )
        readText(where([]), value, depth + 1)
    }
    const unsupported = embeddedLength <= maxEmbeddedLength && unsupportedRule(value, where)
    if (unsupported) return void found.push([unsupported])
    if (typeof value !== 'object' || value === null) return
    if (isRule(value) && 'expr' in value) return void found.push([{ raw: value, where }])
    if ('rules' in value && Array.isArray(value.rules) && value.rules.some(isRule))
      return void found.push(rulesOfGroup(value, where))
    const isRuleList = Array.isArray(value) && value.some((one) => isRule(one) && 'expr' in one)
    for (const [key, part] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
      if (isRuleList) found.push([{ raw: part, where: within(where, key) }])
      else if (hasGroups && key === 'groups' && Array.isArray(part))
        found.push(part.flatMap((group, index) => rulesOfGroup(group, within(where, key, index))))
      else if (
        key === 'alert' &&
        isJsonObject(part) &&
        Object.values(part).some((one) => isJsonObject(one) && 'if' in one)
      )
        found.push(
          Object.entries(part).map(([name, one]) => ({ raw: saltRule(name, one), where: within(where, key, name) })),
        )
      // kubectl keeps a copy of the whole object in an annotation.
      else if (key !== 'metadata')
        search(part, within(where, key), depth, 'kind' in value && /Rules?$/.test(String(value.kind)))
    }
  }

  readText(fileName, fileText, 0)
  if (embeddedLength > maxEmbeddedLength) fail(`${fileName} has too much text to search for rules.`)
  return found.length === 0 ? null : found.flat()
}

/** Salt's formulas keep alerts in a map by name, with the expression in `if`. */
function saltRule(alert: string, rule: unknown) {
  const { if: expr, ...rest } = isJsonObject(rule) ? rule : { if: undefined }
  return { alert, expr, ...rest }
}

export const templateAdvice = (text: string) =>
  /\{\{-? *(if|include|template|\.Values|\.Release)\b/.test(text)
    ? ' If this is a Helm template, render it with `helm template CHART` first.'
    : ''

const maxProblems = 10

/** Joins the problems into one message, so that a file can be corrected in one go. */
export function problemsText(skipped: ReadRules['skipped']): string {
  const problems = [...new Set(skipped.map(({ reason }) => reason))]
  const more = problems.length > maxProblems ? [`${problems.length - maxProblems} more rules are invalid.`] : []
  return [...problems.slice(0, maxProblems), ...more].join('\n')
}
