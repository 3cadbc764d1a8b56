package devicekey

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"os"
	"sync"

	"github.com/google/go-tpm/tpm2"
	"github.com/google/go-tpm/tpm2/transport"
)

// DefaultTPM is Linux's TPM behind the kernel's resource manager.
const DefaultTPM = "/dev/tpmrm0"

const (
	tpmKeyType = "TSS2 PRIVATE KEY"
	// endorsementIndex has the certificate of the RSA-2048 endorsement key (TCG EK Credential Profile, section 2.2.1.4).
	endorsementIndex = tpm2.TPMHandle(0x01c00002)
	nvChunk          = 512 // bytes that every TPM reads at once
)

// tpmKeyFile is the format that OpenSSL's TPM provider reads too (draft-bottomley-tpm2-keys). Only the same TPM can decrypt Private.
type tpmKeyFile struct {
	Type            asn1.ObjectIdentifier
	EmptyAuth       bool `asn1:"optional,explicit,tag:0"`
	Parent          int64
	Public, Private []byte
}

// TPMKey is a P-256 key in a TPM.
type TPMKey struct {
	signer
	path    string
	public  tpm2.TPM2BPublic
	private tpm2.TPM2BPrivate
}

// oneAtATime keeps this process from filling the TPM's few slots.
var oneAtATime sync.Mutex

// connection is an open TPM with the objects to unload when it closes.
type connection struct {
	transport.TPM
	loaded []tpm2.TPMHandle
}

// withTPM opens a TPM's device, or the socket of a simulator.
func withTPM(path string, use func(*connection) error) (err error) {
	oneAtATime.Lock()
	defer oneAtATime.Unlock()
	path = cmp.Or(path, DefaultTPM)
	var device io.ReadWriteCloser
	switch info, statErr := os.Stat(path); {
	case statErr != nil:
		err = statErr
	case info.Mode().Type() == os.ModeSocket:
		device, err = net.Dial("unix", path)
	case info.Mode()&os.ModeCharDevice != 0:
		device, err = os.OpenFile(path, os.O_RDWR, 0)
	default:
		err = errors.New("it is neither a device nor a socket")
	}
	if err == nil {
		defer device.Close()
		c := &connection{TPM: transport.FromReadWriter(device)}
		err = use(c)
		for _, handle := range c.loaded {
			_, _ = tpm2.FlushContext{FlushHandle: handle}.Execute(c) // the kernel unloads it too
		}
	}
	if err != nil {
		return fmt.Errorf("TPM %s: %w", path, err)
	}
	return nil
}

// primary derives a primary key. The same template always gives the same key.
func (c *connection) primary(hierarchy tpm2.TPMHandle, template tpm2.TPMTPublic) (tpm2.NamedHandle, error) {
	created, err := tpm2.CreatePrimary{PrimaryHandle: hierarchy, InPublic: tpm2.New2B(template)}.Execute(c)
	if err != nil {
		return tpm2.NamedHandle{}, err
	}
	c.loaded = append(c.loaded, created.ObjectHandle)
	return tpm2.NamedHandle{Handle: created.ObjectHandle, Name: created.Name}, nil
}

// parent returns the storage key that the format of key files prescribes.
func (c *connection) parent() (tpm2.NamedHandle, error) {
	template := tpm2.ECCSRKTemplate
	template.Unique = tpm2.NewTPMUPublicID(tpm2.TPMAlgECC, &tpm2.TPMSECCPoint{})
	return c.primary(tpm2.TPMRHOwner, template)
}

// NewTPMKey generates a key in the TPM, and returns its file.
func NewTPMKey(path string) (text []byte, err error) {
	template := tpm2.TPMTPublic{
		Type: tpm2.TPMAlgECC, NameAlg: tpm2.TPMAlgSHA256,
		ObjectAttributes: tpm2.TPMAObject{FixedTPM: true, FixedParent: true, SensitiveDataOrigin: true, UserWithAuth: true, NoDA: true, SignEncrypt: true},
		Parameters:       tpm2.NewTPMUPublicParms(tpm2.TPMAlgECC, &tpm2.TPMSECCParms{CurveID: tpm2.TPMECCNistP256}),
	}
	err = withTPM(path, func(c *connection) error {
		parent, err := c.parent()
		if err != nil {
			return err
		}
		key, err := tpm2.Create{ParentHandle: parent, InPublic: tpm2.New2B(template)}.Execute(c)
		if err != nil {
			return err
		}
		loadable := asn1.ObjectIdentifier{2, 23, 133, 10, 1, 3}
		der, err := asn1.Marshal(tpmKeyFile{loadable, true, int64(tpm2.TPMRHOwner), tpm2.Marshal(key.OutPublic), tpm2.Marshal(key.OutPrivate)})
		text = pem.EncodeToMemory(&pem.Block{Type: tpmKeyType, Bytes: der})
		return err
	})
	return text, err
}

// ParseTPMKey parses the file of a key that belongs to the TPM at a path.
func ParseTPMKey(path string, text []byte) (*TPMKey, error) {
	invalid := errors.New("the key is not a TSS2 PRIVATE KEY for ECDSA, without a password and under the owner's primary key")
	var file tpmKeyFile
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, invalid
	}
	// OpenSSL writes true as 1, which DER forbids.
	der := bytes.Replace(block.Bytes, []byte{0xa0, 3, 1, 1, 1}, []byte{0xa0, 3, 1, 1, 0xff}, 1)
	if _, err := asn1.Unmarshal(der, &file); err != nil || !file.EmptyAuth || file.Parent != int64(tpm2.TPMRHOwner) {
		return nil, invalid
	}
	public, publicErr := tpm2.Unmarshal[tpm2.TPM2BPublic](file.Public)
	private, err := tpm2.Unmarshal[tpm2.TPM2BPrivate](file.Private)
	if err != nil || publicErr != nil {
		return nil, invalid
	}
	area, err := public.Contents()
	if err != nil {
		return nil, invalid
	}
	parsed, _ := tpm2.Pub(*area)
	key, ok := parsed.(*ecdsa.PublicKey)
	if !ok {
		return nil, invalid
	}
	k := &TPMKey{path: path, public: *public, private: *private}
	k.signer = signer{key, k.signDigest}
	return k, nil
}

// use loads the key.
func (k *TPMKey) use(do func(*connection, tpm2.NamedHandle) error) error {
	return withTPM(k.path, func(c *connection) error {
		parent, err := c.parent()
		if err != nil {
			return err
		}
		key, err := tpm2.Load{ParentHandle: parent, InPrivate: k.private, InPublic: k.public}.Execute(c)
		if err != nil {
			return fmt.Errorf("load the key, which may belong to another TPM: %w", err)
		}
		c.loaded = append(c.loaded, key.ObjectHandle)
		return do(c, tpm2.NamedHandle{Handle: key.ObjectHandle, Name: key.Name})
	})
}

func (k *TPMKey) signDigest(digest []byte) (der []byte, err error) {
	hash := tpm2.TPMAlgSHA256
	if len(digest) == 48 {
		hash = tpm2.TPMAlgSHA384
	}
	err = k.use(func(c *connection, key tpm2.NamedHandle) error {
		signed, err := tpm2.Sign{
			KeyHandle: key, Digest: tpm2.TPM2BDigest{Buffer: digest}, Validation: tpm2.TPMTTKHashCheck{Tag: tpm2.TPMSTHashCheck},
			InScheme: tpm2.TPMTSigScheme{Scheme: tpm2.TPMAlgECDSA, Details: tpm2.NewTPMUSigScheme(tpm2.TPMAlgECDSA, &tpm2.TPMSSchemeHash{HashAlg: hash})},
		}.Execute(c)
		if err != nil {
			return err
		}
		parts, err := signed.Signature.Signature.ECDSA()
		if err != nil {
			return err
		}
		der, err = asn1.Marshal(struct{ R, S *big.Int }{new(big.Int).SetBytes(parts.SignatureR.Buffer), new(big.Int).SetBytes(parts.SignatureS.Buffer)})
		return err
	})
	return der, err
}

// PublicArea returns the key as a TPMT_PUBLIC.
func (k *TPMKey) PublicArea() []byte { return k.public.Bytes() }

// EndorsementCertificate returns the certificate that the TPM's maker has stored in it, in DER. It is nil if there is none.
func (k *TPMKey) EndorsementCertificate() (der []byte, err error) {
	err = withTPM(k.path, func(c *connection) error {
		index, err := tpm2.NVReadPublic{NVIndex: endorsementIndex}.Execute(c)
		if errors.Is(err, tpm2.TPMRCHandle) {
			return nil
		} else if err != nil {
			return err
		}
		area, err := index.NVPublic.Contents()
		if err != nil {
			return err
		}
		handle := tpm2.NamedHandle{Handle: endorsementIndex, Name: index.NVName}
		for offset := 0; offset < int(area.DataSize); offset += nvChunk {
			part, err := tpm2.NVRead{AuthHandle: handle, NVIndex: handle, Offset: uint16(offset), Size: uint16(min(nvChunk, int(area.DataSize)-offset))}.Execute(c)
			if err != nil {
				return err
			}
			der = append(der, part.Data.Buffer...)
		}
		padding, err := asn1.Unmarshal(der, &asn1.RawValue{})
		der = der[:len(der)-len(padding)]
		return err
	})
	return der, err
}

// Activate returns the secret of a credential that was made for this key and this TPM's endorsement key.
func (k *TPMKey) Activate(credential, encryptedSecret []byte) (secret []byte, err error) {
	asEndorser := tpm2.Policy(tpm2.TPMAlgSHA256, 16, func(t transport.TPM, session tpm2.TPMISHPolicy, nonce tpm2.TPM2BNonce) error {
		_, err := tpm2.PolicySecret{AuthHandle: tpm2.TPMRHEndorsement, PolicySession: session, NonceTPM: nonce}.Execute(t)
		return err
	})
	err = k.use(func(c *connection, key tpm2.NamedHandle) error {
		endorsement, err := c.primary(tpm2.TPMRHEndorsement, tpm2.RSAEKTemplate)
		if err != nil {
			return err
		}
		activated, err := tpm2.ActivateCredential{
			ActivateHandle: key, KeyHandle: tpm2.AuthHandle{Handle: endorsement.Handle, Name: endorsement.Name, Auth: asEndorser},
			CredentialBlob: tpm2.TPM2BIDObject{Buffer: credential}, Secret: tpm2.TPM2BEncryptedSecret{Buffer: encryptedSecret},
		}.Execute(c)
		if err != nil {
			return fmt.Errorf("activate the credential: %w", err)
		}
		secret = activated.CertInfo.Buffer
		return nil
	})
	return secret, err
}
