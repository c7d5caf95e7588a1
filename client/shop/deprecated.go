package shop

// Deprecated: Use HoldRequest.
type Wish = HoldRequest

// Deprecated: Use HoldItem.
type WishItem = HoldItem

// Deprecated: Use BestAvailable.
type WishBest = BestAvailable

// Deprecated: Use MoveRequest.
type MoveWish = MoveRequest
