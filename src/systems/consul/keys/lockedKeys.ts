/** Marks the keys of a semaphore. The one that lists its holders has no session (hashicorp/consul api/semaphore.go). */
const SEMAPHORE_FLAGS = String(0xe0f69a2baa414de0n);

/** Whether programs coordinate through a key. Consul would still accept a write, and they would lose their lock. */
export function isLocked({ Session, Flags }: { Session?: unknown; Flags?: unknown }): boolean {
  return Session !== undefined || Flags === SEMAPHORE_FLAGS;
}
