/** The fields to extract from one type of record, each with an ID above 0. */
export interface FieldTable {
  names: readonly { name: Buffer; id: number }[];
  /** Fields with a map whose fields are extracted too, one level deep. */
  nested?: ReadonlyMap<number, FieldTable>;
  /** If the record is a byte string instead of a map, its first bytes are delivered with this ID. */
  head?: number;
}

/** @param nested tables for the fields that contain a map */
export function fieldTable(
  names: Readonly<Record<string, number>>,
  nested?: readonly (readonly [number, FieldTable])[],
): FieldTable {
  return {
    names: Object.entries(names).map(([name, id]) => ({ name: Buffer.from(name), id })),
    ...(nested && { nested: new Map(nested) }),
  };
}

/** The kind of a value that is not delivered as bytes. */
export type ValueKind = 'nil' | 'false' | 'true' | 'number' | 'map' | 'array';

/** Receives the contents of records in order. It must copy any buffer that it keeps. */
export interface RecordSink {
  /** Returns the fields to extract for this type, or undefined to skip the record quickly. */
  fieldsOf(type: number): FieldTable | undefined;
  /** Called for a requested field with bytes. `buffer[start, end)` is valid until the record ends. */
  raw(field: number, buffer: Buffer, start: number, end: number): void;
  /** Called for a requested field of another kind. @param count elements of a map or an array */
  other(field: number, kind: ValueKind, count: number): void;
  /** Called with all raw bytes before they are parsed. */
  bytes?(buffer: Buffer, start: number, end: number): void;
  /**
   * Called when a record is complete. @param size bytes including the type byte, and for the first record the header
   */
  record(type: number, size: number): void;
}
