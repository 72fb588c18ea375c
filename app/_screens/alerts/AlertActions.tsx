'use client'

import { type ReactNode, useState } from 'react'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { Button, LinkButton } from '@/app/_ui/Button'
import type { Alert, AlertRule } from '@/lib/contract'
import { causeHref, hiddenRuleName, leaderChangeHref, ruleHref, screenHref, silenceHref } from '@/lib/contract/plain'
import { AcknowledgeForm } from './AcknowledgeForm'
import { acknowledgementText, groupDeliveryText } from './deliveryText'
import { labelsToSilence } from './silences/silenceDraft'

interface AlertActionsProps {
  readonly alerts: readonly Alert[]
  /** Asks for the alerts that are only counted. */
  readonly onAcknowledge?: () => void
  readonly children?: ReactNode
}

/** Shows the delivery status of one rule's alerts, with buttons to acknowledge or silence all of them. */
export function AlertActions({ alerts, onAcknowledge, children }: AlertActionsProps) {
  const { nowMs } = useRange()
  const [isAcknowledging, setIsAcknowledging] = useState(false)
  const maySilence = useDenialReason('createSilence') === null
  const mayAcknowledge = useDenialReason('acknowledgeAlert') === null
  const [first] = alerts
  if (first === undefined) return null
  const open = alerts.filter(({ endsAt }) => endsAt === null)
  const unacknowledged = open.filter(({ acknowledged }) => acknowledged === null)
  const labels = labelsToSilence(first, alerts.length)
  // A few alerts say nothing about the delivery of the others.
  const isPartial = alerts.some(({ similar }) => similar !== undefined)
  const acknowledgement = isPartial ? null : acknowledgementText(alerts, nowMs)
  const toggle = () => {
    onAcknowledge?.()
    setIsAcknowledging(!isAcknowledging)
  }
  return (
    <>
      <div className="alert-links">
        <p className="alert-delivery">
          {!isPartial && groupDeliveryText(alerts, nowMs)}
          {acknowledgement !== null && `. ${acknowledgement}`}
        </p>
        {mayAcknowledge && (isPartial || unacknowledged.length > 0) && (
          <Button icon="check" aria-expanded={isAcknowledging} onClick={toggle}>
            {alerts.length === 1 ? 'Acknowledge' : 'Acknowledge all'}
          </Button>
        )}
        {maySilence && open.length > 0 && <LinkButton href={silenceHref(first.cluster, labels)}>Silence</LinkButton>}
        {children}
      </div>
      {isAcknowledging && !isPartial && unacknowledged.length > 0 && (
        <AcknowledgeForm alerts={unacknowledged} onDone={() => setIsAcknowledging(false)} />
      )}
    </>
  )
}

export function AlertLinks({ alert, topic }: { alert: Alert; topic: AlertRule['topic'] | undefined }) {
  const { cluster } = alert
  const cause = causeHref(cluster, alert)
  return (
    <>
      {alert.leaderChangeTerm !== null && (
        <LinkButton href={leaderChangeHref(cluster, alert.leaderChangeTerm)}>Latest leader change</LinkButton>
      )}
      {alert.changeId !== undefined && (
        <LinkButton href={screenHref(cluster, 'history', { at: alert.changeId })}>Diff</LinkButton>
      )}
      {topic === 'database' && cause?.label !== 'Growth' && (
        <LinkButton href={screenHref(cluster, 'revisions')}>Growth</LinkButton>
      )}
      {cause !== null && <LinkButton href={cause.href}>{cause.label}</LinkButton>}
      {alert.rule !== hiddenRuleName && <LinkButton href={ruleHref(cluster, alert.ruleId)}>Rule</LinkButton>}
      {alert.runbookUrl !== null && (
        <a className="btn" href={alert.runbookUrl} rel="noreferrer" target="_blank">
          Runbook
        </a>
      )}
    </>
  )
}
