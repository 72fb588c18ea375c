import { badRequest } from '../../core/errors'
import type { IncidentOperator } from '../interfaces/incidents'
import type { Logged, LoggedChanges } from './loggedChanges'

const maxNotes = 200

export function createIncidentOperator({ clock, change }: LoggedChanges): IncidentOperator {
  return {
    addIncidentNote({ id: clusterId, name: cluster }, incidentId, { by, ...note }) {
      let added: Logged | null = null
      return change({ kind: 'incident note', describe: async () => added }, async (db, announce) => {
        const seq = await db.incidentNote.count({ where: { clusterId, incidentId } })
        // A retry that reaches another instance repeats the last note, which would add nothing.
        if (await db.incidentNote.count({ where: { clusterId, incidentId, seq: seq - 1, author: by, ...note } })) return
        if (seq >= maxNotes) throw badRequest('text', `An incident can have at most ${maxNotes} notes.`)
        await db.incidentNote.create({ data: { clusterId, incidentId, seq, atMs: clock.nowMs(), author: by, ...note } })
        // The text is left out, because a purge cannot change the operator log.
        added = { name: incidentId, cluster, verdict: note.verdict }
        announce('members', clusterId)
      })
    },
  }
}
