import { Document, visit } from 'yaml';

/** YAML 1.1 forbids these characters, or reads them as line breaks. */
const UNPRINTABLE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** Keeps Compose from expanding `$NAME` in a value. */
export function literal(text: string): string {
  return text.replaceAll('$', () => '$$');
}

/** Writes YAML that means the same to Compose 1, which reads YAML 1.1, and to its successors. */
export function composeText(comment: string, value: object): string {
  const document = new Document(value, { version: '1.1', aliasDuplicateObjects: false });
  document.commentBefore = ` ${comment}`;
  visit(document, {
    Seq(_key, list) {
      list.flow = list.toString().length < 100;
    },
  });
  return document
    .toString({
      defaultKeyType: 'PLAIN',
      defaultStringType: 'QUOTE_DOUBLE',
      doubleQuotedAsJSON: true,
      flowCollectionPadding: false,
      lineWidth: 0,
    })
    .replaceAll(UNPRINTABLE, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
