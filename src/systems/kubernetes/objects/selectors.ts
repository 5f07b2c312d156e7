import { type JsonObject, listAt, objectAt, textAt, valueAt } from '../../shared/jsonValues';

/** @param selector as in an object's spec, with `matchLabels` and `matchExpressions` */
export function selects(selector: unknown, object: JsonObject): boolean {
  const label = (key = '') => textAt(object, 'metadata', 'labels', key);
  const holds = (expression: unknown) => {
    const value = label(textAt(expression, 'key'));
    const exists = value !== undefined;
    const isIn = exists && listAt(expression, 'values').includes(value);
    const results = { In: isIn, NotIn: !isIn, Exists: exists, DoesNotExist: !exists };
    // Only for nodes.
    const excess = Number(value) - Number(listAt(expression, 'values')[0]);
    return (
      valueAt(
        { ...results, Gt: excess > 0, Lt: excess < 0 },
        textAt(expression, 'operator') ?? '',
      ) === true
    );
  };
  return (
    Object.entries(objectAt(selector, 'matchLabels')).every(([key, one]) => label(key) === one) &&
    listAt(selector, 'matchExpressions').every(holds)
  );
}
