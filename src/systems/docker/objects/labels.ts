import { objectAt } from '../../shared/jsonValues';

export type Labels = Readonly<Record<string, string>>;

export function specLabels(spec: unknown): Labels {
  const labels = Object.entries(objectAt(spec, 'Labels'));
  return Object.fromEntries(
    labels.flatMap(([key, value]) => (typeof value === 'string' ? [[key, value]] : [])),
  );
}
