import { seededRandom } from './seededRandom'

/**
 * Generates PromQL over the metrics of `randomScrapes`. Discontinuous operations, such as `floor` and `==`, only get
 * operands without rounding errors, because a tiny difference would change their result.
 */
export function randomPromql(seed: number): () => string {
  const random = seededRandom(seed)
  const of = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)] as T
  const any = (...makers: (() => string)[]) => of(...makers)()
  const maybe = (text: string) => (random() < 0.25 ? text : '')

  const matchers = () =>
    of(
      '',
      '',
      '{job="prod"}',
      '{job=~".*pro.*"}',
      '{instance="10.0.0.2:2379"}',
      '{instance!~"10\\\\.0\\\\.0\\\\.[13]:.*"}',
      `{To!='a1'}`,
      '{To=~"b2|"}',
      '{grpc_code!="OK"}',
    )
  const gauge = () =>
    of(
      'etcd_server_has_leader',
      'etcd_server_proposals_pending',
      'etcd_mvcc_db_total_size_in_bytes',
      'go_memstats_heap_objects',
      'etcd_network_active_peers',
    )
  const counter = () =>
    of(
      'etcd_server_leader_changes_seen_total',
      'go_memstats_frees_total',
      'etcd_network_peer_sent_failures_total',
      'grpc_server_handled_total',
    )
  const histogram = () => of('etcd_disk_wal_fsync_duration_seconds', 'etcd_network_peer_round_trip_time_seconds')
  const selector = () => any(gauge, gauge, counter) + matchers()
  const offset = () => maybe(` offset ${of('45s', '3m')}`)
  const range = () => `[${of('20s', '1m', '120s', '5m', '1h')}]${offset()}`
  // The extra 500 ms ensure that no subquery step falls exactly on the start of the window. Prometheus 2 includes a
  // sample at that time, and etcdscope does not.
  const subquery = () => `[${of('3m500ms', '10m500ms')}:${of('1m', '40s', '')}]${offset()}`
  const labels = () =>
    `(${of('', 'job', 'instance', 'job, instance', 'To', 'grpc_code, grpc_method', 'Remote, instance', 'le')})`
  const grouping = () =>
    any(
      () => '',
      () => ` by ${labels()} `,
      () => ` without ${labels()} `,
    )
  const matching = () =>
    any(
      () => '',
      () => '',
      () => `${of('on', 'ignoring')} ${labels()}`,
      () =>
        `${of('on (instance)', 'on (job, instance)', 'ignoring (To)')} ${of('group_left ()', 'group_right ()', 'group_left (grpc_code)')}`,
    )
  const setOperator = () => `${of('and', 'or', 'unless')} ${maybe(`${of('on', 'ignoring')} ${labels()}`)}`
  const constant = () => of('0', '1', '2', '-3', '0.37', '1e5', '(4 * 60)', '-2 ^ 2', '0x10')
  const rates = (name: string) => `${of('rate', 'rate', 'irate', 'increase')}(${name}${matchers()}${range()})`

  const exact = (depth: number): string => {
    const overTime = () =>
      of(
        'min_over_time',
        'max_over_time',
        'last_over_time',
        'count_over_time',
        'present_over_time',
        'changes',
        'resets',
        'idelta',
        'absent_over_time',
      )
    if (depth === 0) {
      return any(
        () => selector() + offset(),
        () => selector(),
        () => `${overTime()}(${selector()}${range()})`,
        () => `${of('topk', 'bottomk')}${grouping()}(${of(1, 2)}, go_memstats_heap_objects)`,
        () => `absent(${selector()})`,
      )
    }
    const inner = () => exact(depth - 1)
    const comparison = () => of('>', '<', '>=', '<=', '==', '!=') + maybe(' bool')
    return any(
      () => `${of('sum', 'min', 'max', 'count', 'group')}${grouping()}(${inner()})`,
      () => `(${inner()}) ${comparison()} ${matching()} (${inner()})`,
      () => `${inner()} ${of('+', '-', '*', '%')} ${constant()}`,
      () => `${inner()} ${of('+', '-')} ${selector()}${offset()}`,
      () => `(${constant()} ${comparison()} (${inner()}))`,
      () => `(${inner()} ${setOperator()} ${inner()})`,
      () => `${of('floor', 'ceil', 'round', 'sgn', 'hour', 'minute', 'day_of_week')}((${inner()}) / 7)`,
      () => `round(${inner()}, 5)`,
      () => `${overTime()}((${inner()})${subquery()})`,
      () => `label_replace(${inner()}, "host", "h-$1-\${2}x", "instance", "(.*):(\\\\d+)")`,
      () => `label_join(${inner()}, "both", "/", "To", "instance")`,
    )
  }

  const inexact = (depth: number): string => {
    const overTime = () =>
      of(
        'avg_over_time',
        'sum_over_time',
        'stddev_over_time',
        'stdvar_over_time',
        'delta',
        'deriv',
        'rate',
        'irate',
        'increase',
      )
    if (depth === 0) {
      const buckets = () => rates(`${histogram()}_bucket`)
      return any(
        () => rates(counter()),
        () => rates(`${histogram()}_${of('sum', 'count', 'bucket')}`),
        () => `${overTime()}(${selector()}${range()})`,
        () => `${overTime()}((${exact(1)})${subquery()})`,
        () => `predict_linear(${selector()}[10m], ${constant()})`,
        () => `quantile_over_time(${of(0, 0.3, 1)}, ${selector()}${range()})`,
        () => `histogram_quantile(${of(0.51, 0.99, 1.5)}, ${buckets()})`,
        () => `histogram_quantile(0.93, sum ${of('by (le)', 'without (To)', 'by (le, instance)')} (${buckets()}))`,
        () => exact(1),
      )
    }
    const inner = () => inexact(depth - 1)
    return any(
      () => `${of('sum', 'min', 'max', 'avg', 'count')}${grouping()}(${inner()})`,
      () => `${of('stddev', 'stdvar')}${grouping()}(${exact(0)})`,
      () => `quantile${grouping()}(${of(0.25, 0.9)}, ${inner()})`,
      () => `(${inner()}) ${of('+', '*')} ${matching()} (${inner()})`,
      () => `(${inner()}) / ${matching()} (${exact(0)})`,
      () => `(${inner()}) ${of('>', '<')} ${of('0.3731', '41.7')}`,
      () => `(${inner()}) ${setOperator()} (${inner()})`,
      () => `${of('abs', 'sort', '-')}(${inner()})`,
      () => `${of('sqrt', 'ln', 'log2', 'log10')}(${exact(0)})`,
      () => `clamp(${inner()}, ${constant()}, ${constant()})`,
      () => `${of('clamp_min', 'clamp_max')}(${inner()}, ${constant()})`,
      () => `${of('min', 'max', 'last')}_over_time((${inner()})${subquery()})`,
      () => `(${inner()}) * scalar(sum(${exact(0)})) + time()`,
      () => `vector(${constant()}) ${setOperator()} (${inner()})`,
    )
  }
  return () => of(exact, inexact, inexact)(of(0, 1, 1, 2))
}
