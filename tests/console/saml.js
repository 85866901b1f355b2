// A SAML identity provider that signs its responses. It has no server: a test carries the messages, as a browser would.

import {execFileSync} from 'node:child_process';
import {createPrivateKey, randomUUID, X509Certificate} from 'node:crypto';
import {inflateRawSync} from 'node:zlib';
import {SignedXml} from 'xml-crypto';

/** @typedef {{nameId: string, format?: string, attributes?: Record<string, string>}} Person */

const SAML = 'urn:oasis:names:tc:SAML:2.0';
const XMLDSIG = 'http://www.w3.org/2000/09/xmldsig#';
const C14N = 'http://www.w3.org/2001/10/xml-exc-c14n#';
const EMAIL = 'urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress';
export const PERSISTENT = `${SAML}:nameid-format:persistent`;
export const TRANSIENT = `${SAML}:nameid-format:transient`;

/** @param {string} text */
const escaped = text => text.replace(/[&<>"]/g, letter => `&#${letter.charCodeAt(0)};`);
/** @param {number} minutes */
const inMinutes = minutes => new Date(Date.now() + minutes * 60_000).toISOString();
/** @param {string} id is empty if the identity provider began the sign-in. */
const inResponseTo = id => id && `InResponseTo="${id}"`;
const header = () => `ID="_${randomUUID()}" Version="2.0" IssueInstant="${inMinutes(0)}"`;

/** Returns a new private key and its self-signed certificate, in PEM. */
export function newKeys() {
  const command = 'req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=test -days 2';
  const pem = execFileSync('openssl', command.split(' '), {stdio: 'pipe'});
  return {
    privateKey: createPrivateKey(pem).export({type: 'pkcs8', format: 'pem'}),
    certificate: new X509Certificate(pem).toString(),
  };
}

/** Reads an AuthnRequest of the redirect binding. @param {string} url */
function parseRequest(url) {
  const query = new URL(url).searchParams;
  const xml = inflateRawSync(Buffer.from(query.get('SAMLRequest'), 'base64')).toString();
  return {
    id: / ID="([^"]+)"/.exec(xml)[1],
    consumer: / AssertionConsumerServiceURL="([^"]+)"/.exec(xml)[1],
    audience: /Issuer[^>]*>([^<]+)</.exec(xml)[1],
    relayState: query.get('RelayState') ?? '',
  };
}

/** @param {string} issuer @param {ReturnType<parseRequest>} request @param {Person} person */
function assertion(issuer, {id, consumer, audience}, {nameId, format = EMAIL, attributes = {}}) {
  const statement = Object.entries(attributes).map(([name, value]) =>
    `<Attribute Name="${escaped(name)}"><AttributeValue>${escaped(value)}</AttributeValue></Attribute>`).join('');
  return `<Assertion xmlns="${SAML}:assertion" ${header()}>
    <Issuer>${escaped(issuer)}</Issuer>
    <Subject>
      <NameID Format="${format}">${escaped(nameId)}</NameID>
      <SubjectConfirmation Method="${SAML}:cm:bearer">
        <SubjectConfirmationData ${inResponseTo(id)} Recipient="${consumer}" NotOnOrAfter="${inMinutes(5)}"/>
      </SubjectConfirmation>
    </Subject>
    <Conditions NotBefore="${inMinutes(-5)}" NotOnOrAfter="${inMinutes(5)}">
      <AudienceRestriction><Audience>${audience}</Audience></AudienceRestriction>
    </Conditions>
    <AuthnStatement AuthnInstant="${inMinutes(0)}">
      <AuthnContext><AuthnContextClassRef>${SAML}:ac:classes:Password</AuthnContextClassRef></AuthnContext>
    </AuthnStatement>
    ${statement && `<AttributeStatement>${statement}</AttributeStatement>`}
  </Assertion>`;
}

export class IdentityProvider {
  #keys = newKeys();
  certificate = this.#keys.certificate;
  /** Nothing listens here. Pass the redirect to `respond`, and do not follow it. */
  url = 'https://idp.example/sso';

  /** @param {string} issuer */
  constructor(issuer) {
    this.issuer = issuer;
  }

  get metadata() {
    const certificate = new X509Certificate(this.certificate).raw.toString('base64');
    return `<EntityDescriptor xmlns="${SAML}:metadata" entityID="${escaped(this.issuer)}">
      <IDPSSODescriptor protocolSupportEnumeration="${SAML}:protocol">
        <KeyDescriptor use="signing">
          <KeyInfo xmlns="${XMLDSIG}"><X509Data><X509Certificate>${certificate}</X509Certificate></X509Data></KeyInfo>
        </KeyDescriptor>
        <SingleSignOnService Binding="${SAML}:bindings:HTTP-Redirect" Location="${this.url}"/>
      </IDPSSODescriptor>
    </EntityDescriptor>`;
  }

  /**
   * Signs a person in. Returns the form that the browser would post, and where to.
   * @param {string} url is where the service provider has redirected to. @param {Person} person
   */
  respond(url, person) {
    return this.#answer(parseRequest(url), person);
  }

  /**
   * Signs a person in without a request, as a tile on the provider's dashboard does.
   * @param {string} consumer @param {string} audience @param {Person} person
   */
  begin(consumer, audience, person) {
    return this.#answer({id: '', consumer, audience, relayState: ''}, person);
  }

  /** @param {ReturnType<parseRequest>} request @param {Person} person */
  #answer(request, person) {
    const response = this.#sign(`<samlp:Response xmlns:samlp="${SAML}:protocol" ${header()}
        ${inResponseTo(request.id)} Destination="${request.consumer}">
      <Issuer xmlns="${SAML}:assertion">${escaped(this.issuer)}</Issuer>
      <samlp:Status><samlp:StatusCode Value="${SAML}:status:Success"/></samlp:Status>
      ${this.#sign(assertion(this.issuer, request, person))}
    </samlp:Response>`);
    const form = {SAMLResponse: Buffer.from(response).toString('base64'), RelayState: request.relayState};
    return {action: request.consumer, form};
  }

  /** Signs the root element. @param {string} xml */
  #sign(xml) {
    const signer = new SignedXml({
      privateKey: this.#keys.privateKey,
      publicCert: this.certificate,
      canonicalizationAlgorithm: C14N,
      signatureAlgorithm: 'http://www.w3.org/2001/04/xmldsig-more#rsa-sha256',
    });
    signer.addReference({
      xpath: '/*',
      transforms: [`${XMLDSIG}enveloped-signature`, C14N],
      digestAlgorithm: 'http://www.w3.org/2001/04/xmlenc#sha256',
    });
    signer.computeSignature(xml, {location: {reference: '/*/*[local-name()="Issuer"]', action: 'after'}});
    return signer.getSignedXml();
  }
}
