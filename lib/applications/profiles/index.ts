import type { ProfileInput } from '../../contract'
import type { Profile } from '../profile'
import { apisix } from './apisix'
import { calico } from './calico'
import { conventions } from './conventions'
import { coredns } from './coredns'
import { milvus } from './milvus'
import { patroni } from './patroni'
import { vault } from './vault'

export const builtInProfiles: readonly Profile[] = [patroni, apisix, coredns, calico, vault, milvus, conventions]

/** Returns the profiles in matching order. A user's profile replaces the built-in one of the same name. */
export function profilesWith(userProfiles: readonly ProfileInput[] = []): readonly Profile[] {
  if (userProfiles.length === 0) return builtInProfiles
  return [...userProfiles, ...builtInProfiles.filter(({ name }) => !userProfiles.some((one) => one.name === name))]
}
