'use client'

import { createContext, useContext } from 'react'
import type { ApiProblem } from '../_client/apiProblem'
import { formatTimestamp } from '../_client/format'
import { serverNowMs } from '../_client/serverClock'
import { writeParams } from '../_client/useUrlState'
import { StatusMark } from './StatusMark'

/** Replaces a time with a revision. A page keeps its points in the URL, under the names of the API's parameters. */
export const ChooseRevision = createContext((revision: string, parameter: string) =>
  writeParams({ [parameter]: revision }, 'push'),
)

/** For a time that lies among changes that were not observed. */
export function RevisionChoice({ problem: { choice, parameter, detail } }: { problem: ApiProblem }) {
  const choose = useContext(ChooseRevision)
  if (choice === null) return null
  const timeText = (time: string) => formatTimestamp(Date.parse(time), serverNowMs())
  return (
    <div className="state revision-choice">
      <p>
        <StatusMark tone="unknown" />
        <b>The state at this time is not known</b>
      </p>
      {choice.epoch === undefined ? (
        <>
          <p className="mid">
            These changes were made between {timeText(choice.from)} and {timeText(choice.to)}, while etcdscope was not
            watching. Choose a revision:
          </p>
          <ul>
            {choice.candidates.map(({ revision, summary }) => (
              <li key={revision}>
                <button type="button" className="btn" onClick={() => choose(revision, parameter ?? 'at')}>
                  Revision {revision}
                </button>
                <bdi>{summary}</bdi>
              </li>
            ))}
          </ul>
        </>
      ) : (
        <p className="mid">{detail}</p>
      )}
    </div>
  )
}
