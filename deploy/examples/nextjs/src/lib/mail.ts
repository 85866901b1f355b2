/** Prints the email, so that the example needs no mail server. Replace it in production. */
export function sendMail(to: string, text: string): void {
  console.log(`Email to ${to}: ${text}`);
}
