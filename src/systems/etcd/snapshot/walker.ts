import type { ObjectVisitor, ObjectWalker, WalkSettings } from '../../../core/ports';
import { KeyReader } from '../database/keyReader';
import { tempFileOpener } from '../../kubernetes/archive/tempFileOpener';

export function etcdWalker(visitor: ObjectVisitor, settings?: WalkSettings): ObjectWalker {
  const reader = new KeyReader(tempFileOpener(settings)());
  return {
    push: (chunk) => reader.push(chunk),
    async finish() {
      try {
        // A backup does not need the large table of Kubernetes' fields.
        const objectOf = await (await import('./objects')).loadDecoder(settings?.env ?? {});
        for await (const stored of reader.keys()) visitor.object(objectOf(stored));
        return {};
      } finally {
        reader.destroy();
      }
    },
    destroy: () => reader.destroy(),
  };
}
