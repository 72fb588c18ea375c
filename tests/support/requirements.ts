import { tmpdir } from 'node:os'
import { etcdTag, installedEtcd, supportedEtcdVersions } from './etcd/etcdBinaries.ts'
import { isInstalled, outputOf } from './processes/programs.ts'

/** Lists what a test can need besides Node.js and git. Each need is a Vitest tag, which skips its tests when unmet. */

const succeeds = (command: string, ...args: string[]) => outputOf(command, ...args) !== null
const install = (debian: string, homebrew = debian) =>
  process.platform === 'darwin' ? `brew install ${homebrew}` : `sudo apt-get install ${debian}`
const conda = (folder: string, packages: string) => `micromamba create -p ./.cache/${folder} -c conda-forge ${packages}`

type Requirement = [tag: string, needs: string, isMet: boolean, enable: string]

const requirements = (): Requirement[] => [
  ['etcd', 'etcd 3.4 to 3.7 and etcdctl', installedEtcd().size > 0, install('etcd-server etcd-client', 'etcd')],
  ...supportedEtcdVersions.map(
    (version): Requirement => [
      etcdTag(version),
      `etcd ${version}`,
      installedEtcd().has(version),
      `PATH="$PATH:<folder of an etcd ${version} release>" npm test`,
    ],
  ),
  ['postgresql', 'a PostgreSQL server, version 15 or later', isInstalled('postgres'), install('postgresql')],
  ['browser', 'Chromium or Chrome', isInstalled('chromium'), install('chromium', '--cask google-chrome')],
  ['firefox', 'Firefox and geckodriver', isInstalled('firefox', 'geckodriver'), 'sudo .ci/install-browsers'],
  ['webkit', "WebKitGTK's driver and Xvfb", isInstalled('WebKitWebDriver', 'Xvfb'), 'sudo .ci/install-browsers'],
  [
    'kubernetes',
    'a Kubernetes control plane, version 1.33 or later',
    isInstalled('kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kubeadm', 'kubectl'),
    conda('kubernetes', 'kubernetes-server kubernetes-client'),
  ],
  ['kubectl', 'kubectl 1.27 or later', isInstalled('kubectl'), conda('kubectl', 'kubernetes-client')],
  ['pgbouncer', 'PgBouncer', isInstalled('pgbouncer'), install('pgbouncer')],
  ['patroni', 'Patroni', isInstalled('patroni', 'patronictl'), 'sudo apt-get install patroni python3-etcd'],
  ['nginx', 'nginx', isInstalled('nginx'), install('nginx-light', 'nginx')],
  ['haproxy', 'HAProxy', isInstalled('haproxy'), install('haproxy')],
  ['tinyproxy', 'Tinyproxy', isInstalled('tinyproxy'), install('tinyproxy-bin', 'tinyproxy')],
  ['helm', 'Helm', isInstalled('helm'), conda('helm', 'kubernetes-helm')],
  ['k9s', 'k9s', isInstalled('k9s'), conda('k9s', 'k9s')],
  ['prometheus', 'Prometheus and promtool', isInstalled('prometheus', 'promtool'), install('prometheus')],
  [
    'alertmanager',
    'Alertmanager',
    isInstalled('prometheus-alertmanager'),
    'sudo apt-get install prometheus-alertmanager',
  ],
  [
    'node-exporter',
    'node_exporter',
    isInstalled('node-exporter'),
    install('prometheus-node-exporter', 'node_exporter'),
  ],
  [
    'victoria-metrics',
    'VictoriaMetrics',
    isInstalled('victoria-metrics'),
    install('victoria-metrics', 'victoriametrics'),
  ],
  ['actionlint', 'actionlint', isInstalled('actionlint'), conda('actionlint', 'actionlint')],
  [
    'terminal',
    "util-linux's script",
    /util-linux/.test(outputOf('script', '--version') ?? ''),
    'sudo apt-get install bsdutils',
  ],
  ['openssl', 'OpenSSL', succeeds('openssl', 'version'), install('openssl')],
  ...['bash', 'fish', 'zsh'].map((shell): Requirement => [shell, shell, succeeds(shell, '-c', 'true'), install(shell)]),
  [
    'systemd',
    'systemd 250 or later',
    /--offline/.test(outputOf('systemd-analyze', '--help') ?? ''),
    'sudo apt-get install systemd',
  ],
  [
    'strace',
    'strace and root on Linux',
    // Most distributions let only root attach to a process that is not a child.
    process.getuid?.() === 0 && succeeds('strace', '-e', 'trace=none', 'true'),
    'sudo .ci/run (in a disposable machine)',
  ],
  [
    'accounts',
    'root on Linux, to act as other accounts',
    process.platform === 'linux' && process.getuid?.() === 0,
    'sudo .ci/run (in a disposable machine)',
  ],
  [
    'userns',
    'permission to create user namespaces on Linux',
    succeeds('unshare', '--user', 'true'),
    'sudo .ci/run (in a disposable machine)',
  ],
  [
    'pidns',
    'permission to create PID namespaces on Linux',
    succeeds('unshare', '--pid', '--fork', '--mount-proc', 'true'),
    'sudo .ci/run (in a disposable machine)',
  ],
  [
    'netns',
    'iproute2 and permission to create network namespaces on Linux',
    succeeds('unshare', '--net', 'ip', 'link', 'add', 'name', 'bridge0', 'type', 'bridge'),
    'sudo .ci/run (in a disposable machine)',
  ],
  [
    'lab',
    'QEMU, debootstrap, a kubelet and root on Debian',
    process.getuid?.() === 0 &&
      isInstalled('kubelet') &&
      ['qemu-system-x86_64', 'debootstrap'].every((name) => succeeds(name, '--version')),
    'sudo apt-get install qemu-system-x86 debootstrap (in a disposable machine)',
  ],
  [
    'mount',
    'permission to mount on Linux',
    succeeds('unshare', '--mount', 'mount', '--bind', tmpdir(), tmpdir()),
    'sudo .ci/run (in a disposable machine)',
  ],
]

/** Returns the Vitest tag definitions. scripts/testResults.mjs prints their `missing` messages after a run. */
export function requirementTags() {
  // The result is cached, because Vitest loads its configuration once per project and each search takes a second.
  process.env.ETCDSCOPE_TEST_REQUIREMENTS ??= JSON.stringify(requirements())
  const found: Requirement[] = JSON.parse(process.env.ETCDSCOPE_TEST_REQUIREMENTS)
  return found.map(([name, needs, isMet, enable]) => ({
    name,
    description: `Needs ${needs}.`,
    ...(isMet ? {} : { skip: true, meta: { [`missing ${name}`]: `Needs ${needs}. To enable: ${enable}` } }),
  }))
}
