import { createHash } from 'node:crypto';

/** What has changed in a list since it was last sent. */
export interface ListChanges<T> {
  changed: T[];
  /** All IDs in their order. Absent if they are the same as before. */
  order?: string[] | undefined;
}

/** Remembers what the other side has of a list. */
export class SentList<T extends { id: string }> {
  #digests = new Map<string, string>();

  changesTo(items: readonly T[]): ListChanges<T> {
    const before = this.#digests;
    const digestOf = (item: T) =>
      createHash('sha256').update(JSON.stringify(item)).digest('base64');
    this.#digests = new Map(items.map((item) => [item.id, digestOf(item)]));
    const order = [...this.#digests.keys()];
    return {
      changed: items.filter(({ id }) => before.get(id) !== this.#digests.get(id)),
      order: order.join() === [...before.keys()].join() ? undefined : order,
    };
  }
}

/** The other side of a `SentList`. */
export class ReceivedList<T extends { id: string }> {
  #items = new Map<string, T>();

  /** Returns the whole list. @throws if the order names an item that was never sent */
  apply({ changed, order }: ListChanges<T>): T[] {
    for (const item of changed) this.#items.set(item.id, item);
    if (order !== undefined) this.#items = new Map(order.map((id) => [id, this.#itemOf(id)]));
    return [...this.#items.values()];
  }

  #itemOf(id: string): T {
    const item = this.#items.get(id);
    if (item === undefined) throw new Error('A list names an item that was not sent.');
    return item;
  }
}
