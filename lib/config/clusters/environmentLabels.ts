import { badSetting } from '../badSetting'
import { type Environment, readText } from '../environment'
import { labelNamePattern, maxLabelChars } from './clusterDefaults'

/** Parses `environment=production,region=eu-1`. It also accepts `:` for `=`, and semicolons or newlines for commas. */
export function environmentLabels(env: Environment): Readonly<Record<string, string>> | undefined {
  const variable = 'ETCDSCOPE_LABELS'
  const parts = (readText(env, variable) ?? '').split(/[,;\n]/).filter((part) => part.trim() !== '')
  if (parts.length === 0) return undefined
  return Object.fromEntries(
    parts.map((part) => {
      const [, name = '', value = ''] = /^\s*([^=:\s]+)\s*[=:]\s*(.*?)\s*$/.exec(part) ?? []
      if (!labelNamePattern.test(name) || value === '' || value.length > maxLabelChars) {
        throw badSetting(
          variable,
          `${variable} contains the invalid label ${JSON.stringify(part.trim())}. Use name=value.`,
        )
      }
      return [name, value]
    }),
  )
}
