package stock

import (
	"crypto/sha256"

	"github.com/google/uuid"
)

// idDomain is the domain separation prefix for ID hashes.
const idDomain = "ticketrush/id/v1"

// NewCoordinatedID derives the ID of a hold or order. The ID is a UUIDv8 (RFC 9562) whose first 12 bits are the
// coordinating partition, so any node can route by ID alone. The rest is a hash of the caller's scope, the idempotency
// key and a purpose such as "hold" or "order", so a retry gets the same ID as the original request.
func NewCoordinatedID(part PartitionID, scope, key uuid.UUID, purpose string) uuid.UUID {
	b := make([]byte, 0, len(idDomain)+2*len(scope)+len(purpose))
	b = append(b, idDomain...)
	b = append(b, scope[:]...)
	b = append(b, key[:]...)
	b = append(b, purpose...)
	sum := sha256.Sum256(b)
	var id uuid.UUID
	copy(id[:], sum[:])
	part %= Partitions
	id[0] = byte(part >> 4)
	id[1] = byte(part<<4) | id[1]&0x0f
	id[6] = 0x80 | id[6]&0x0f // version 8
	id[8] = 0x80 | id[8]&0x3f // variant of RFC 9562
	return id
}

// CoordinatorOf returns the partition encoded in an ID from NewCoordinatedID.
func CoordinatorOf(id uuid.UUID) PartitionID {
	return PartitionID(id[0])<<4 | PartitionID(id[1]>>4)
}
