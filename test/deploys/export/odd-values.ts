/** Config vars that shells, YAML or Compose would alter. */
export const ODD_VALUES = {
  QUOTES: `it's "quoted" \`twice\` \\n # no comment`,
  DOLLARS: '$HOME ${HOME:-x} $$ $& $',
  LINES: ' first\r\n\tsecond \n\n',
  LETTERS: 'é 🐈 \u007f\u0085\u2028\u001b',
  EMPTY: '',
  NO: 'off',
  TIME: '12:30',
};
