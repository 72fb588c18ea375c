import { isDeepStrictEqual } from 'node:util'
import type { Action, DayRecording, Fault, Span } from './dayRecording'
import type { Surfaces } from './surfaces'
import {
  endOf,
  faultOf,
  hullOf,
  isWorkload,
  lagOf,
  mayProgress,
  mayShow,
  mustShow,
  nameOf,
  namespaceOf,
  patienceMs,
  spansOf,
  timeOf,
  toleranceMs,
} from './truth'

/** Compares what etcdscope shows with the ground truth of a day, and keeps each mismatch as one sentence. */
export class Judge {
  readonly #day: DayRecording
  readonly #startMs: number
  /** When each mismatch was first and last seen. */
  readonly #seen = new Map<string, [number, number]>()
  /** The ID under which each fault was first listed. A link to it must last. */
  readonly #ids = new Map<Fault, string>()
  /** The faults that the channel has heard of, and its alerts that have not been resolved. */
  readonly #notified = new Set<Fault>()
  readonly #firing = new Map<string, Fault>()
  #nowMs = 0

  constructor(day: DayRecording, startMs: number) {
    this.#day = day
    this.#startMs = startMs
  }

  get mismatches(): string[] {
    const clock = (atMs: number) => new Date(atMs - this.#startMs).toISOString().slice(12, 19)
    return [...this.#seen].map(([sentence, times]) => `${sentence} [${[...new Set(times)].map(clock).join(' to ')}]`)
  }

  compare(surfaces: Surfaces): void {
    this.#nowMs = surfaces.nowMs
    this.#health(surfaces)
    this.#incidents(surfaces)
    this.#overview(surfaces)
    this.#summary(surfaces)
    this.#markdown(surfaces)
  }

  /** "The true cause or none" must not be met by naming none. */
  compareAtEnd({ incidents, nowMs }: Surfaces): void {
    this.#nowMs = nowMs
    const { faults } = this.#day
    const unexplained = faults.filter((fault) => {
      const incident = incidents.find((one) => this.#faultOfIncident(one) === fault)
      return fault.cause !== null && incident?.problem.cause?.user !== fault.cause.user
    })
    if (unexplained.length > faults.length / 5)
      this.#note(`Too many faults have no cause with its author: ${unexplained.map(({ name }) => name).join(', ')}.`)
  }

  compareMessages(messages, { incidents, nowMs }: Surfaces): void {
    this.#nowMs = nowMs
    for (const { alerts, title, text } of messages) {
      for (const alert of alerts) {
        const { namespace, name } = alert.labels
        const subject = namespace ? `${namespace}/${name}` : name
        const fault = faultOf(this.#day, (object) => nameOf(object) === subject, alert.startsMs)
        if (fault === undefined) this.#note(`A message is about no fault: ${title}`)
        else if (!alert.firing) this.#resolution(fault, alert)
        else {
          const incident = incidents.find((one) => this.#faultOfIncident(one) === fault)
          this.#firingAlert(fault, alert, incident, `${title}\n${text}`)
        }
      }
    }
  }

  /** Call it when the longest pending period has passed. */
  compareChannelAtEnd({ summary }: Surfaces): void {
    for (const fault of this.#day.faults) {
      const isFiring = [...this.#firing.values()].includes(fault)
      const lasts = timeOf(fault).toMs === null
      if (lasts && !isFiring) this.#note(`${fault.name}: it lasts for hours, and no message says so.`)
      if (!lasts && isFiring) this.#note(`${fault.name}: it is over, and no message says so.`)
      const event = summary.find(({ href }) => href.includes(`/incidents/${this.#ids.get(fault)}`))
      if (this.#notified.has(fault) && event?.alerts.length === 0)
        this.#note(`${fault.name}: its event in the summary lacks the alert that was sent.`)
    }
  }

  /** `foreignNamesIn` finds the names in a text that the namespace's own objects do not contain. */
  compareLimited(namespace: string, surfaces: Surfaces, foreignNamesIn: (text: string) => string[]): void {
    const { nowMs, incidents, overview, summary } = surfaces
    this.#nowMs = nowMs
    const viewer = `A viewer of ${namespace}`
    for (const [surface, answer] of Object.entries(surfaces))
      for (const name of foreignNamesIn(JSON.stringify(answer))) this.#note(`${viewer} sees ${name} in ${surface}.`)
    for (const { cause, fix, objects } of incidents.map(({ problem }) => problem))
      for (const one of [cause, fix, ...objects])
        if (one && one.namespace !== namespace) this.#note(`${viewer} is told about ${one.kind} ${one.name}.`)
    for (const fault of this.#day.faults) {
      const spans = fault.objects.flatMap((object) => (namespaceOf(object) === namespace ? object.spans : []))
      if (!spans.some((span) => this.#hasLasted(span))) continue
      const incident = incidents.find((one) => this.#faultOfIncident(one) === fault)
      if (incident === undefined) this.#note(`${viewer} has no incident for ${fault.name}.`)
      else {
        this.#times(`${viewer}, ${fault.name}: the incident`, incident, spans, fault)
        if (!summary.some(({ href }) => href.includes(`/incidents/${incident.id}`)))
          this.#note(`${viewer} lacks ${fault.name} in the summary.`)
      }
      if (spans.some((span) => mustShow(span, nowMs)) && !overview.some((item) => this.#faultOfItem(item) === fault))
        this.#note(`${viewer} lacks ${fault.name} on the overview.`)
    }
  }

  #health({ workloads, nowMs }: Surfaces): void {
    const affected = this.#day.faults.flatMap((fault) =>
      fault.objects.filter(isWorkload).flatMap(({ key, spans }) => spans.map((span) => ({ fault, key, span, spans }))),
    )
    for (const { key, health, healthSince, healthReason } of workloads) {
      const own = affected.filter((one) => one.key === key)
      const due = own.find(({ span }) => mustShow(span, nowMs))
      if (due !== undefined) {
        const what = `${due.fault.name}: the workload`
        if (health !== 'Degraded' && !(health === 'Progressing' && mayProgress(due.fault)))
          this.#note(`${what} is ${health}, and not Degraded.`)
        else this.#time(`${what}'s health begins`, healthSince, [due.span.fromMs, due.spans[0].fromMs])
      } else if (!own.some(({ span, fault }) => mayShow(span, nowMs, lagOf(fault)))) {
        const isQuiet = nowMs > this.#day.endMs + patienceMs
        if (health !== 'Degraded' && (health === 'Healthy' || !isQuiet)) continue
        const fault = faultOf(this.#day, (object) => object.key === key, nowMs)
        const what = fault ? `${fault.name}: the workload` : nameOf({ key })
        this.#note(`${what} is ${health} (${healthReason}) while it has no fault.`)
      }
    }
  }

  #incidents({ incidents, pages, etcdIncidents }: Surfaces): void {
    for (const { title } of etcdIncidents) this.#note(`etcd has an incident: ${title}`)
    const byFault = Map.groupBy(incidents, (incident) => this.#faultOfIncident(incident))
    for (const { title } of byFault.get(undefined) ?? []) this.#note(`An incident is no fault: ${title}`)
    for (const fault of this.#day.faults) {
      const [incident, ...others] = byFault.get(fault) ?? []
      if (others.length > 0) this.#note(`${fault.name}: it has ${others.length + 1} incidents.`)
      else if (incident !== undefined) this.#incident(fault, incident)
      else if (this.#ids.has(fault)) this.#note(`${fault.name}: its incident has disappeared.`)
      else if (spansOf(fault).some((span) => this.#hasLasted(span))) this.#note(`${fault.name}: it has no incident.`)
    }
    for (const page of pages)
      if (!isDeepStrictEqual(outlineOf(page), outlineOf(incidents.find(({ id }) => id === page.id))))
        this.#note(`The page of an incident differs from its row: ${page.title}`)
  }

  #incident(fault: Fault, incident): void {
    const what = `${fault.name}: the incident`
    const { objects, cause, fix } = incident.problem
    if (this.#ids.getOrInsert(fault, incident.id) !== incident.id) this.#note(`${what} has changed its ID.`)
    this.#times(what, incident, spansOf(fault), fault)
    for (const object of fault.objects) {
      const listed = objects.filter(({ key }) => key === object.key)
      if (listed.length === 0 && object.spans.some((span) => this.#hasLasted(span)))
        this.#note(`${what} lacks ${object.key}.`)
      if (listed.length === 1)
        this.#times(`${what}'s ${listed[0].kind} ${listed[0].name}`, listed[0], object.spans, fault)
    }
    for (const { key, kind, name } of objects)
      if (!fault.objects.some((object) => object.key === key)) this.#note(`${what} has the unaffected ${kind} ${name}.`)
    this.#step(`${what}'s cause`, cause, fault.cause, fault)
    this.#step(`${what}'s fix`, fix, fault.fix, fault)
  }

  /** A step that is a state, such as a Node that is not ready, must be a state of an affected object. */
  #step(what: string, step, truth: Action | null, fault: Fault): void {
    if (step === null) return
    const isTrue =
      step.change === null
        ? fault.objects.some(({ key }) => key === step.key)
        : truth?.changes.some(({ key, revision }) => key === step.key && revision === step.revision)
    if (!isTrue) this.#note(`${what} is wrong: ${step.kind} ${step.name} at ${step.revision}, ${step.summary}`)
    else if (step.user !== null && step.user !== truth?.user) this.#note(`${what} has the wrong author ${step.user}.`)
  }

  #overview({ overview, incidents, nowMs }: Surfaces): void {
    const byFault = Map.groupBy(overview, (item) => this.#faultOfItem(item))
    for (const { subject } of byFault.get(undefined) ?? [])
      this.#note(`The overview lists ${subject.text}, which has no fault.`)
    for (const fault of this.#day.faults) {
      const what = `${fault.name}: the overview`
      const items = byFault.get(fault) ?? []
      if (items.length > 1) this.#note(`${what} has ${items.length} rows for it.`)
      if (items.length === 0 && spansOf(fault).some((span) => mustShow(span, nowMs))) this.#note(`${what} lacks it.`)
      if (items.length > 0 && !mayShow(timeOf(fault), nowMs, lagOf(fault)))
        this.#note(`${what} lists it while it does not exist.`)
      for (const { since, cause } of items) {
        this.#time(`${what} says that it began`, since, [timeOf(fault).fromMs])
        const revision = cause && new URL(cause.href, 'https://scope.example').searchParams.get('to')
        const isOther = revision && !fault.cause?.changes.some((change) => change.revision === revision)
        if (cause?.step?.isChange && (isOther || !names(cause.text, fault.cause)))
          this.#note(`${what} has the wrong cause: ${cause.text}`)
      }
    }
    for (const item of overview) {
      const incident = incidents.find(({ id }) => id === item.id)
      const what = `${this.#faultOfItem(item)?.name ?? item.subject.text}: the overview's row`
      if (incident === undefined || incident.to !== null) this.#note(`${what} is no open incident.`)
      else if (item.since !== incident.from || !item.incident?.href.includes(`/incidents/${incident.id}`))
        this.#note(`${what} lacks the start or the link of its incident.`)
      else if (!isSameCause(item.cause?.text, incident.problem.cause))
        this.#note(`${what} has another cause than its incident.`)
    }
    for (const { id, to, title } of incidents)
      if (to === null && !overview.some((item) => item.id === id))
        this.#note(`The overview lacks the open incident ${title}`)
  }

  #summary({ summary, incidents }: Surfaces): void {
    const byIncident = Map.groupBy(summary, ({ href }) => incidents.find(({ id }) => href.includes(`/incidents/${id}`)))
    // The replay has no members and no metrics, which the checks of etcd notice.
    for (const { kind, state, title } of byIncident.get(undefined) ?? [])
      if (state !== 'routine' && !['check', 'gap'].includes(kind))
        this.#note(`The summary has trouble that is no incident: ${kind} "${title}"`)
    for (const incident of incidents) {
      const fault = this.#faultOfIncident(incident)
      if (fault === undefined) continue
      const what = `${fault.name}: the summary`
      const [event, ...others] = byIncident.get(incident) ?? []
      if (event === undefined || others.length > 0) {
        this.#note(`${what} has ${event ? 'several events' : 'no event'} for its incident.`)
        continue
      }
      const { cause, isProven } = incident.problem
      for (const field of ['title', 'from', 'to'])
        if (event[field] !== incident[field]) this.#note(`${what} and the incident differ in "${field}".`)
      if (event.state !== (incident.to === null ? 'open' : 'over')) this.#note(`${what} has the state ${event.state}.`)
      // The author of a suspect may stand in the detail only, next to the doubt.
      const named = event.author ?? (isProven ? null : /, by (\w+)/.exec(event.detail)?.[1])
      if (cause?.user ? !named?.includes(cause.user) : !cause?.change && event.author !== null)
        this.#note(`${what} has the author ${event.author}, unlike the incident.`)
      // A person's edit of a Pod template can count as either.
      const isDeploy = Boolean(cause?.change) && fault.cause?.user === 'ci'
      const mayBeDeploy = Boolean(cause?.change) && isWorkload(cause) && !/replicas/.test(cause.summary)
      if (event.kind === 'deploy' ? !isDeploy && !mayBeDeploy : isDeploy || event.kind !== 'problem')
        this.#note(`${what} has the kind ${event.kind}.`)
    }
  }

  /** A report has no stored values, so its titles can be shorter. It may also count events instead of listing them. */
  #markdown({ markdown, summary, incidents }: Surfaces): void {
    const sections = markdown.replaceAll('`', '').split('\n### ')
    for (const incident of incidents) {
      const what = `${this.#faultOfIncident(incident)?.name ?? incident.title}: the Markdown`
      const section = sections.find((one) =>
        one.startsWith(incident.to === null ? 'Needs attention' : 'Earlier trouble'),
      )
      const isAbout = (text: string) => text.includes(`/incidents/${incident.id}`)
      const line = section?.split('\n').find(isAbout)
      const author = summary.find(({ href }) => isAbout(href))?.author
      if (line === undefined) {
        if (!/^- And \d+ more/m.test(section ?? '')) this.#note(`${what} lacks it in its section.`)
      } else if (!line.startsWith(`- ${incident.from.slice(0, 16).replace('T', ' ')} `))
        this.#note(`${what} has another start.`)
      else if (!line.includes(incident.title)) this.#note(`${what} has another title: ${line}`)
      else if (author && !line.includes(`by ${author}`)) this.#note(`${what} lacks the author.`)
    }
  }

  #firingAlert(fault: Fault, alert, incident, message: string): void {
    const what = `${fault.name}: the message of ${alert.rule}`
    if (!this.#firing.has(alert.id) && !mayShow(timeOf(fault), alert.startsMs))
      this.#note(`${what} fires while it does not exist.`)
    this.#notified.add(fault)
    this.#firing.set(alert.id, fault)
    if (alert.event)
      this.#time(
        `${what} says that it began`,
        alert.event.fromMs,
        spansOf(fault).map(({ fromMs }) => fromMs),
      )
    const { cause } = alert.brief
    if (cause && /, by \w/.test(cause) && !names(cause, fault.cause))
      this.#note(`${what} has the wrong cause: ${cause}`)
    if (incident === undefined) this.#note(`${what} belongs to no incident.`)
    else if (!isSameCause(cause, incident.problem.cause))
      this.#note(`${what} has another cause than the incident: ${cause}`)
    else if (cause && !message.includes(incident.problem.cause.name))
      this.#note(`${what} omits the cause from its text.`)
  }

  #resolution(fault: Fault, alert): void {
    const what = `${fault.name}: the message of ${alert.rule}`
    const ends = spansOf(fault).map(endOf)
    this.#firing.delete(alert.id)
    if (Math.min(...ends) > this.#nowMs + toleranceMs) this.#note(`${what} says that it is over, and it is not.`)
    else if (alert.event?.toMs) this.#time(`${what} says that it ended`, alert.event.toMs, ends)
  }

  /** Between two failures of a flapping fault, an incident can be either open or over. */
  #times(what: string, { from, to }: { from: string; to: string | null }, all: readonly Span[], fault: Fault): void {
    const spans = all.filter(({ fromMs }) => fromMs <= this.#nowMs + toleranceMs)
    this.#time(`${what} begins`, from, [hullOf(all).fromMs])
    if (to === null || spans.length === 0) {
      if (!mayShow(hullOf(all), this.#nowMs, lagOf(fault))) this.#note(`${what} is still open.`)
    } else if (spans.some((span) => mustShow(span, this.#nowMs))) this.#note(`${what} has ended too early.`)
    else {
      const past = spans.filter((span) => endOf(span) <= this.#nowMs)
      this.#time(`${what} ends`, to, [endOf(hullOf(spans)), ...(past.length > 0 ? [endOf(hullOf(past))] : [])])
    }
  }

  #time(what: string, stated: string | number, truths: readonly number[]): void {
    const [errorMs] = truths.map((atMs) => new Date(stated).getTime() - atMs).sort((a, b) => Math.abs(a) - Math.abs(b))
    if (Math.abs(errorMs) > toleranceMs)
      this.#note(`${what} ${Math.round(Math.abs(errorMs) / 1_000)} s ${errorMs < 0 ? 'early' : 'late'}.`)
  }

  /** Whether the symptom has been due, or has come and gone after at least a minute. */
  #hasLasted(span: Span): boolean {
    return this.#nowMs >= span.fromMs + patienceMs && endOf(span) - span.fromMs >= patienceMs - toleranceMs
  }

  #faultOfIncident({ from, problem }): Fault | undefined {
    return faultOf(this.#day, ({ key }) => problem.objects.some((one) => one.key === key), Date.parse(from))
  }

  #faultOfItem({ subject, related, since }): Fault | undefined {
    const listed = [subject, ...related].map(({ text }) => text.split(' ')[1])
    return faultOf(this.#day, (object) => listed.includes(nameOf(object)), Date.parse(since))
  }

  #note(sentence: string): void {
    this.#seen.set(sentence, [this.#seen.get(sentence)?.[0] ?? this.#nowMs, this.#nowMs])
  }
}

/** Whether a text names an object that the action wrote, and no other author. */
function names(text: string, action: Action | null): boolean {
  const author = /, by (alice|bob|carol|dave|ci)\b/.exec(text)?.[1] ?? action?.user
  return action?.user === author && Boolean(action?.changes.some((change) => text.includes(nameOf(change))))
}

const isSameCause = (text: string | undefined, step) =>
  step === null ? !text : Boolean(text?.includes(step.name) && text.includes(step.user ?? ''))

/** A page has longer texts than a row. */
const outlineOf = ({ title, from, to, severity, problem: { objects, cause, isProven, fix } }) => ({
  ...{ title, from, to, severity, isProven },
  objects: objects.map(({ key, from, to }) => [key, from, to]),
  steps: [cause, fix].map((step) => step && [step.key, step.revision, step.user]),
})
