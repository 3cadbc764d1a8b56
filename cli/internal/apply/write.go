package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
)

const repeatHint = "run the command again to see the new difference"

// write makes one change, unless the object has changed since the plan. It then checks that the cluster has what the file says.
func (c *cluster) write(ctx context.Context, ch *change) error {
	now, err := c.get(ctx, ch.ref)
	if err != nil {
		return err
	}
	if !isSameRecord(now, ch.stored) {
		return failure.Refusal(repeatHint, "somebody else has changed it meanwhile")
	}
	if ch.file == nil {
		return c.remove(ctx, ch)
	}
	if err := c.put(ctx, ch); err != nil {
		return failure.WithHint(err, client.ErrConflict, repeatHint)
	}
	// The change may have ended the right to read the object, or its reading may need an approval.
	if now, err = c.get(ctx, ch.ref); err == nil && !matches(ch.file, now) {
		ch.Done = true
		return failure.Refusal("write the file as the node has stored it: see warder export", "the node has stored other settings:\n%s", difference(ch.ref, ch.file, withoutDerived(now, ch.file)))
	}
	return nil
}

// put creates or replaces an object.
func (c *cluster) put(ctx context.Context, ch *change) error {
	r, revision := ch.ref, new(uint64(0))
	if ch.stored != nil {
		*revision = ch.stored.version
	}
	switch s := proto.Clone(ch.file.settings).(type) {
	case *warderv1.Policy:
		reply, err := c.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{Namespace: r.namespace, Name: r.name, Text: s.GetText(), ExpectedRevision: revision})
		ch.Warnings = reply.GetWarnings()
		return err
	case *warderv1.TradingLimit:
		s.Namespace, s.Name, s.Identity = r.namespace, r.name, r.principal()
		reply, err := c.Risk.SetLimit(ctx, &warderv1.SetLimitRequest{Limit: s, ExpectedRevision: revision})
		ch.Warnings = reply.GetWarnings()
		return err
	case *warderv1.DeviceProfile:
		s.Namespace, s.Name = r.namespace, r.name
		reply, err := c.deviceCAs.PutDeviceProfile(ctx, &warderv1.PutDeviceProfileRequest{Profile: s})
		ch.Warnings = reply.GetWarnings()
		return err
	case *warderv1.IssuerSettings:
		return c.putIssuer(ctx, ch, s)
	case *warderv1.AccountLink:
		if ch.stored != nil {
			if err := c.remove(ctx, ch); err != nil {
				return err
			}
		}
		_, err := c.Issuers.LinkAccount(ctx, &warderv1.LinkAccountRequest{Namespace: r.namespace, Name: r.name, Principal: r.principal(), Account: s.GetAccount()})
		return err
	}
	return c.putIdentity(ctx, ch)
}

// putIssuer adds an issuer. A node replaces only an issuer's keys, so other changes need a removal first. The node checks the new settings
// before it says that the issuer exists. So wrong settings leave the old issuer in place.
func (c *cluster) putIssuer(ctx context.Context, ch *change, settings *warderv1.IssuerSettings) error {
	request := &warderv1.AddIssuerRequest{Namespace: ch.ref.namespace, Name: ch.ref.name, Settings: settings}
	_, err := c.Issuers.AddIssuer(ctx, request)
	if ch.Action != replace || !errors.Is(err, client.ErrAlreadyExists) {
		return err
	}
	if err := c.remove(ctx, ch); err != nil {
		return err
	}
	if _, err := c.Issuers.AddIssuer(ctx, request); err != nil {
		return fmt.Errorf("the old issuer is removed, and nobody can sign in with it until a further run adds the new one: %w", err)
	}
	return nil
}

func (c *cluster) putIdentity(ctx context.Context, ch *change) error {
	p, groups := ch.ref.principal(), ch.file.groups()
	if ch.stored == nil {
		if _, err := c.Identities.CreateIdentity(ctx, &warderv1.CreateIdentityRequest{Principal: p, Groups: groups}); err != nil {
			return err
		}
	}
	if ch.file.isDisabled() && !ch.stored.isDisabled() {
		reply, err := c.Identities.DisableIdentity(ctx, &warderv1.DisableIdentityRequest{Principal: p})
		if ch.Warnings = reply.GetWarnings(); err != nil {
			return err
		}
	}
	if ch.stored == nil || slices.Equal(groups, ch.stored.groups()) {
		return nil
	}
	_, err := c.Identities.SetIdentityGroups(ctx, &warderv1.SetIdentityGroupsRequest{Principal: p, Groups: groups})
	return err
}

// remove deletes an object that is no identity.
func (c *cluster) remove(ctx context.Context, ch *change) (err error) {
	switch r := ch.ref; r.kind {
	case policy:
		_, err = c.Policies.DeletePolicy(ctx, &warderv1.DeletePolicyRequest{Namespace: r.namespace, Name: r.name, ExpectedRevision: &ch.stored.version})
	case limit:
		_, err = c.Risk.DeleteLimit(ctx, &warderv1.DeleteLimitRequest{Namespace: r.namespace, Name: r.name, Identity: r.principal()})
	case profile:
		_, err = c.deviceCAs.DeleteDeviceProfile(ctx, &warderv1.DeleteDeviceProfileRequest{Namespace: r.namespace, Name: r.name})
	case issuer:
		_, err = c.Issuers.RemoveIssuer(ctx, &warderv1.RemoveIssuerRequest{Namespace: r.namespace, Name: r.name})
	default:
		_, err = c.Issuers.UnlinkAccount(ctx, &warderv1.UnlinkAccountRequest{Namespace: r.namespace, Name: r.name, Principal: r.principal()})
	}
	return err
}
