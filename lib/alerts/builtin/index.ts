import type { AlertRuleInput, Runbook } from '../../contract'
import { apiServerRules } from './apiServerRules'
import { applicationRules } from './applicationRules'
import { auditRules } from './auditRules'
import type { BuiltInRule } from './build'
import { certificateRules } from './certificateRules'
import { databaseRules } from './databaseRules'
import { kubernetesRules } from './kubernetesRules'
import { leaderRules } from './leaderRules'
import { memberRules } from './memberRules'
import { performanceRules } from './performanceRules'
import { problemRules } from './problemRules'
import { recordingRules } from './recordingRules'

/** Rules taken from etcd's monitoring mixin or from OpenShift keep their upstream names. Percentages become ratios. */
export const builtInTopics: Readonly<Record<string, readonly BuiltInRule[]>> = {
  'Members and quorum': memberRules,
  Leadership: leaderRules,
  Performance: performanceRules,
  Database: databaseRules,
  'API server storage': apiServerRules,
  Certificates: certificateRules,
  Recording: recordingRules,
  Applications: applicationRules,
  'Kubernetes workloads': kubernetesRules,
  'Other Kubernetes objects': problemRules,
  'Configuration and security': auditRules,
}

const definitions = Object.values(builtInTopics).flat()

/** The rules that every installation has. Users can edit them, or replace them in the configuration file. */
export const builtInRules: readonly AlertRuleInput[] = definitions.map(({ rule }) => rule)

export function builtInGroupOf(ruleName: string): string {
  return (
    Object.entries(builtInTopics).find(([, rules]) => rules.some(({ rule }) => rule.name === ruleName))?.[0] ?? 'Custom'
  )
}

/** Looks up by name, so that an edited or replaced built-in rule keeps its runbook. */
export const builtInNamed = (ruleName: string) => definitions.find(({ rule }) => rule.name === ruleName)

export const runbookOf = (ruleName: string): Runbook | null => builtInNamed(ruleName)?.runbook ?? null
