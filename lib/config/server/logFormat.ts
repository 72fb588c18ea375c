import { type Environment, readChoice } from '../environment'

/** The log format: plain text, or JSON lines for log collectors. */
export function logFormat(env: Environment): 'text' | 'json' {
  return readChoice(env, 'ETCDSCOPE_LOG', ['text', 'json']) ?? 'text'
}
