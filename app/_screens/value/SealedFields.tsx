'use client'

import { request } from '@/app/_client/api'
import { useMayUnseal } from '@/app/_client/session'
import { useUnsealing } from '@/app/_client/useUnsealing'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import type { KeyName } from '@/lib/contract'
import { keyParams } from '@/lib/contract/plain'

interface Version {
  readonly cluster: string
  readonly name: KeyName
  readonly revision: string
  readonly epoch: number | undefined
}

/** Lists the fields that have a sealed credential. An admin can show one at a time. */
export function SealedFields({ fields, ...version }: Version & { readonly fields: readonly string[] }) {
  const mayUnseal = useMayUnseal()
  return (
    <section className="sealed-fields" aria-label="Sealed fields">
      <p className="mid value-note">
        These fields look like credentials, so they are sealed.{' '}
        {mayUnseal ? 'Showing one is recorded in the operator log.' : 'An admin of this cluster can show them.'}
      </p>
      <ul>
        {fields.map((field) => (
          <li key={`${version.revision} ${field}`}>
            <span className="mono">{field === '.' ? 'The value' : field}</span>
            {mayUnseal && <Original {...version} field={field} />}
          </li>
        ))}
      </ul>
    </section>
  )
}

function Original({ cluster, name, revision, epoch, field }: Version & { readonly field: string }) {
  const input = { cluster, ...keyParams(name), at: revision, epoch, unseal: field }
  const { opened, error, isPending, open, close } = useUnsealing(input, () => request('value', input))
  const text = opened?.unsealed
  return (
    <>
      {text !== undefined && <CopyButton label="Copy" text={() => text} />}
      <Button className="copy-button" disabled={isPending} onClick={() => (text === undefined ? open() : close())}>
        {text === undefined ? 'Show' : 'Hide'}
      </Button>
      {text !== undefined && <pre>{text}</pre>}
      {error !== null && <p role="alert">{error.message}</p>}
    </>
  )
}
