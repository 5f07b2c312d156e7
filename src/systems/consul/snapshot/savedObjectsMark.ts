// The safety backup of a restore of single objects. See docs/reference/consul-format.md.
export const SAVED_OBJECTS_MARK = 'cluster-backup/consul-objects';
export const SAVED_OBJECTS_ENDING = '.objects.jsonl.gz';
export const SAVED_OBJECTS_KIND = { id: 'consul', title: 'Safety backup of Consul objects' };

/** The first line is stored without compression, so these bytes show the mark. */
export const MARK_BYTES = 64;

export function isSavedObjects(head: Buffer): boolean {
  return head[0] === 0x1f && head.subarray(0, MARK_BYTES).includes(SAVED_OBJECTS_MARK);
}
