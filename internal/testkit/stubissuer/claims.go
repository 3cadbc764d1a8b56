package stubissuer

// Claims are the claims of a token.
type Claims map[string]any

// Kubernetes returns the claims of a pod's projected service account token.
func Kubernetes(namespace, serviceAccount string) Claims {
	return Claims{
		"sub": "system:serviceaccount:" + namespace + ":" + serviceAccount,
		"kubernetes.io": Claims{
			"namespace":      namespace,
			"node":           Claims{"name": "worker-1", "uid": "0b6f3f0e-51c2-4a57-9d0c-7a1e44c1b001"},
			"pod":            Claims{"name": serviceAccount + "-7d9c6b5f4-x2k8q", "uid": "0b6f3f0e-51c2-4a57-9d0c-7a1e44c1b002"},
			"serviceaccount": Claims{"name": serviceAccount, "uid": "0b6f3f0e-51c2-4a57-9d0c-7a1e44c1b003"},
		},
	}
}

// GitHubActions returns the claims of a job on the main branch of acme/shop.
func GitHubActions(repositoryID string) Claims {
	return Claims{
		"sub": "repo:acme/shop:ref:refs/heads/main", "repository": "acme/shop", "repository_id": repositoryID,
		"repository_owner": "acme", "repository_owner_id": "65", "ref": "refs/heads/main", "ref_type": "branch", "event_name": "push",
		"job_workflow_ref": "acme/shop/.github/workflows/deploy.yml@refs/heads/main", "run_id": "9041", "runner_environment": "github-hosted",
	}
}

// GitLab returns the claims of a job on the main branch of acme/shop.
func GitLab(projectID string) Claims {
	return Claims{
		"sub": "project_path:acme/shop:ref_type:branch:ref:main", "project_path": "acme/shop", "project_id": projectID,
		"namespace_path": "acme", "namespace_id": "72", "ref": "main", "ref_type": "branch", "ref_protected": "true",
		"pipeline_source": "push", "job_id": "302", "runner_id": 1,
	}
}

// AWS returns the claims of sts:GetWebIdentityToken for a role of the account 123456789012.
func AWS(role string) Claims {
	arn := "arn:aws:iam::123456789012:role/" + role
	return Claims{"sub": arn, "nbf": nil, "https://sts.amazonaws.com/": Claims{
		"aws_account": "123456789012", "source_region": "eu-west-1", "principal_id": arn, "request_tags": Claims{"team": "shop"},
	}}
}

// Google returns the claims of a Compute Engine instance's identity token in the full format.
func Google(serviceAccountID string) Claims {
	return Claims{
		"sub": serviceAccountID, "azp": serviceAccountID, "email": "bot@acme.iam.gserviceaccount.com", "email_verified": true, "nbf": nil, "jti": nil,
		"google": Claims{"compute_engine": Claims{"project_id": "acme", "project_number": int64(739419398126), "zone": "europe-west3-a"}},
	}
}

// Azure returns the claims of a managed identity's access token.
func Azure(objectID string) Claims {
	return Claims{
		"sub": objectID, "oid": objectID, "tid": "5c1d7e52-8f0a-4b3c-a6d9-2e7f10b4c001", "appid": "5c1d7e52-8f0a-4b3c-a6d9-2e7f10b4c002",
		"idtyp": "app", "ver": "1.0", "jti": nil,
		"xms_mirid": "/subscriptions/5c1d7e52/resourcegroups/trading/providers/Microsoft.ManagedIdentity/userAssignedIdentities/bot",
	}
}

// JWTSVID returns the claims of a JWT-SVID, which needs no issuer.
func JWTSVID(spiffeID string) Claims {
	return Claims{"sub": spiffeID, "iss": nil, "nbf": nil, "jti": nil}
}
