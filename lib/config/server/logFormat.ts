import { type Environment, readChoice } from '../environment'

export function logFormat(env: Environment): 'text' | 'json' {
  return readChoice(env, 'ETCDSCOPE_LOG', ['text', 'json']) ?? 'text'
}
