/** Removes ETCD_ and ETCDCTL_ variables. They are meant for other clusters, but a spawned etcd would apply them. */
export function withoutEtcdVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const kept = Object.entries(env).filter(([name]) => !/^ETCD(CTL)?_/.test(name))
  return { ...Object.fromEntries(kept), NODE_ENV: env.NODE_ENV }
}
