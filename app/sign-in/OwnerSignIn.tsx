'use client'

import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { request } from '../_client/api'
import { problemMessage } from '../_client/apiProblem'
import { storeBrowserKey } from '../_client/browserKey'
import { Button } from '../_ui/Button'
import { FieldError } from '../_ui/FormParts'
import { LoadingState } from '../_ui/States'
import { PasswordForm } from './PasswordForm'

interface OwnerSignInProps {
  /** The secret of the owner's link, if the page was opened with one. */
  readonly link: string | null
  readonly onDone: () => void
}

/** Spends the owner's link, or tells a caller without one how to get in. */
export function OwnerSignIn({ link, onDone }: OwnerSignInProps) {
  const [hasPassword, setHasPassword] = useState(false)
  // A query is sent once, even if the component mounts twice, and the link works only once.
  const used = useQuery({
    queryKey: ['ownerLink', link],
    queryFn: async () => {
      storeBrowserKey((await request('signInAsOwner', { body: { link: link ?? '' } })).browserKey)
      return true
    },
    enabled: link !== null,
    retry: false,
    staleTime: Number.POSITIVE_INFINITY,
  })
  useEffect(() => {
    if (used.isSuccess) onDone()
  }, [used.isSuccess, onDone])
  if (link !== null && !used.isError) return <LoadingState />
  return (
    <>
      <h1>Sign in with a link</h1>
      {used.isError && <FieldError>{problemMessage(used.error)}</FieldError>}
      <p className="mid">
        This dashboard serves only the account that runs it. Open the link that it printed at startup, or run{' '}
        <code>etcdscope admin-link</code> as that account for a new one.
      </p>
      <p className="mid">
        To share the dashboard, start it with <code>ETCDSCOPE_SIGN_IN=1</code>. Behind a proxy, set{' '}
        <code>ETCDSCOPE_EXTERNAL_URL</code> instead.
      </p>
      {hasPassword ? (
        <PasswordForm isPrimary onDone={onDone} />
      ) : (
        <Button onClick={() => setHasPassword(true)}>I have a password</Button>
      )}
    </>
  )
}
