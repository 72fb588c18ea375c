import type { Episode, ProblemRecord } from '../store/interfaces/problems'

type IsVisible = (one: { readonly namespace: string | null }) => boolean

/** Returns the part of an incident that a viewer of some namespaces may see, or null if there is none. */
export function limitedProblem(record: ProblemRecord, isVisible: IsVisible): ProblemRecord | null {
  const episodes = record.episodes
    .filter(isVisible)
    .map((episode) => limitedEpisode(episode, record.id, isVisible))
    // A denial is a problem only because of its cause.
    .filter(({ type, blame }) => type !== 'client' || blame.causes.length > 0)
  return episodes.length === 0 ? null : { id: record.id, mergedInto: record.mergedInto, episodes }
}

function limitedEpisode({ blame, fix, ...episode }: Episode, id: string, isVisible: IsVisible): Episode {
  const first = blame.causes[0] ?? blame.suspects[0]
  // The remaining suspects would take the blame for a cause that is hidden.
  const isKnown = first !== undefined && isVisible(first)
  return {
    ...episode,
    blame: {
      causes: isKnown ? blame.causes.filter(isVisible) : [],
      suspects: isKnown ? blame.suspects.filter(isVisible) : [],
      point: isKnown ? blame.point : episode.point,
      problemId: isKnown ? blame.problemId : id,
      group: id,
    },
    ...(fix && isVisible(fix) && { fix }),
  }
}
