import { pathWarning } from '../alerts/rules/checkPaths'
import { unknownTemplateLabels } from '../alerts/rules/checkPromql'
import { checkRule } from '../alerts/rules/checkRule'
import type { Settings } from '../config/settings'
import { AppError } from '../core/errors'
import { unusedScriptNotes } from '../workloads/scripts/scriptPatterns'

type RuleSettings = Pick<Settings, 'clusters' | 'demo' | 'notes'> & {
  alerts: Pick<Settings['alerts'], 'rules' | 'notes'>
}

/** Returns the settings without the invalid rules that may be skipped. Throws BAD_SETTING for any other invalid rule. */
export function checkSettingsRules<T extends RuleSettings>(settings: T): T {
  const { alerts, clusters, demo } = settings
  const notes = [...(alerts.notes ?? [])]
  const rules = alerts.rules.filter(({ rule, at, isSkippable }) => {
    const unknown = rule.clusters.find((name) => !clusters.some((cluster) => cluster.name === name))
    if (unknown !== undefined && !demo) {
      throw badRule(at, `${at}.clusters refers to ${JSON.stringify(unknown)}, which is not defined in this file.`)
    }
    try {
      checkRule(rule, new Set(), demo ? [] : clusters)
      for (const name of unknownTemplateLabels(rule, clusters))
        notes.push(`$labels.${name} is empty unless the cluster has that label.`)
      // A file that an earlier release accepted must not stop the start.
      const warning = pathWarning(rule)
      if (warning !== undefined) notes.push(`In ${rule.name}, ${warning}`)
      return true
    } catch (error) {
      if (!(error instanceof AppError)) throw error
      if (!isSkippable) throw badRule(at, `${at}.${error.message}`)
      notes.push(`Skipped ${rule.name}: ${at}.${error.message}`)
      return false
    }
  })
  return { ...settings, alerts: { ...alerts, rules, notes: [...new Set(notes)] } }
}

/** Describes the parts of a valid configuration that were adapted or have no effect. */
export const settingsNotes = ({ alerts, clusters, notes = [] }: RuleSettings): string[] => [
  ...notes,
  ...(alerts.notes ?? []),
  ...unusedScriptNotes(clusters[0]?.healthScripts ?? []),
]

function badRule(at: string, message: string): AppError {
  return new AppError('BAD_SETTING', message, { subject: at })
}
