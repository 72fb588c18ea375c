import { checkRule } from '../alerts/rules/checkRule'
import type { Settings } from '../config/settings'
import { AppError } from '../core/errors'

type RuleSettings = Pick<Settings, 'clusters' | 'demo'> & { alerts: Pick<Settings['alerts'], 'rules'> }

/** Throws BAD_SETTING with the location and field if an alert rule in the configuration file is invalid. */
export function checkSettingsRules({ alerts, clusters, demo }: RuleSettings): void {
  for (const { rule, at } of alerts.rules) {
    const unknown = rule.clusters.find((name) => !clusters.some((cluster) => cluster.name === name))
    if (unknown !== undefined && !demo) {
      throw badRule(at, `${at}.clusters refers to ${JSON.stringify(unknown)}, which is not defined in this file.`)
    }
    try {
      checkRule(rule, new Set(), demo ? [] : clusters)
    } catch (error) {
      if (!(error instanceof AppError)) throw error
      throw badRule(at, `${at}.${error.message}`)
    }
  }
}

function badRule(at: string, message: string): AppError {
  return new AppError('BAD_SETTING', message, { subject: at })
}
