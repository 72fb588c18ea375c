import { ScopeError } from '../../core/errors'

/** Messages between a store's proxy and its thread. Values use V8's serializer, which keeps Buffers and copies only their bytes. */

export type StoreName = 'reader' | 'operator' | 'audit' | 'access'

export interface Call {
  readonly id: number
  /** Null opens the store and lists its methods. */
  readonly method: string | null
  readonly args: Uint8Array
  /** The index of the argument that is an AbortSignal, or -1. */
  readonly signalAt: number
  /** The user for whom the operator writes. */
  readonly actor?: string | null | undefined
}

export type Request = Call | { readonly abort: number }

export type Reply = { readonly id: number } & ({ readonly value: Uint8Array } | { readonly failure: Failure })

type Failure = Pick<Error, 'name' | 'message'> & Readonly<Record<string, unknown>>

export function failureOf(error: unknown): Failure {
  if (!(error instanceof Error)) return { name: 'Error', message: String(error) }
  const { name, message, stack, code, subject, detail } = error as ScopeError
  return { name, message, stack, code, subject, detail }
}

export function errorOf(failure: Failure): Error {
  return Object.assign(
    failure.name === 'ScopeError' ? new ScopeError('INTERNAL', failure.message) : new Error(),
    failure,
  )
}
