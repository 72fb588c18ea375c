'use client'

import { useEffect, useState } from 'react'
import { useApi } from '@/app/_client/useApi'
import { withBasePath } from '@/lib/core/basePath'
import { endpointHref } from '../_client/api'
import { FieldError } from '../_ui/FormParts'
import { FailedState, LoadingState } from '../_ui/States'
import { LinkForm } from './LinkForm'
import { OwnerSignIn } from './OwnerSignIn'
import { PasswordForm } from './PasswordForm'
import { readSignInParams, type SignInParams } from './signInParams'
import './signIn.css'

/** The sign-in page has no frame, because it must not show any cluster data. */
export function SignInScreen() {
  // The URL fragment is available only in the browser.
  const [address, setAddress] = useState<SignInParams | null>(null)
  useEffect(() => {
    const read = () => setAddress(readSignInParams(window.location.search, window.location.hash))
    read()
    window.addEventListener('hashchange', read)
    return () => window.removeEventListener('hashchange', read)
  }, [])
  const session = useApi('session', {})
  const via = session.data?.user?.via ?? 'guest'
  // A user with a password can hold the owner's link too.
  const isSignedIn = address !== null && address.link === null && (address.ownerLink ? via === 'open' : via !== 'guest')
  useEffect(() => {
    if (isSignedIn) goTo(address.to)
  }, [isSignedIn, address])
  return (
    <main className="sign-in">
      <div className="sign-in-card">
        <p className="sign-in-name">etcdscope</p>
        {session.isError ? (
          <FailedState title="Sign-in is unavailable" error={session.error} onRetry={() => void session.refetch()} />
        ) : address === null || session.data === undefined || isSignedIn ? (
          <LoadingState />
        ) : address.link !== null ? (
          <LinkForm link={address.link} name={address.name} onDone={() => goTo(address.to)} />
        ) : session.data.signIn.ownerOnly ? (
          <OwnerSignIn link={address.ownerLink} onDone={() => goTo(address.to)} />
        ) : session.data.signIn.firstAdmin && session.data.signIn.provider === null ? (
          <FirstAdmin />
        ) : (
          <>
            <h1>Sign in</h1>
            {session.data.signIn.provider !== null && (
              <ProviderSignIn name={session.data.signIn.provider} to={address.to} failed={address.failed} />
            )}
            <PasswordForm isPrimary={session.data.signIn.provider === null} onDone={() => goTo(address.to)} />
          </>
        )}
      </div>
    </main>
  )
}

/** Loads a new page, which discards everything that was cached before sign-in. */
function goTo(path: string): void {
  window.location.replace(withBasePath(path))
}

function ProviderSignIn({ name, to, failed }: { name: string; to: string; failed: SignInParams['failed'] }) {
  const messages = {
    provider: `Signing in at ${name} is unavailable. The etcdscope log has the cause.`,
    refused: `Your ${name} account does not have access to etcdscope. An admin can find the reason in the log.`,
    late: 'The sign-in expired or was started in another browser. Try again.',
  }
  return (
    <>
      {/* A full navigation, which redirects to the identity provider. */}
      <a className="btn" data-tone="ink" href={endpointHref('beginSignIn', { to })}>
        Sign in with {name}
      </a>
      {failed !== null && <FieldError>{messages[failed]}</FieldError>}
    </>
  )
}

function FirstAdmin() {
  return (
    <>
      <h1>Nobody can sign in yet</h1>
      <p className="mid">
        The terminal or log in which etcdscope started shows a link that creates the first admin. The link works once
        and expires after an hour. Each restart prints a new one.
      </p>
    </>
  )
}
