// Shape: a point or a polygon of a GEOSHAPE field. GEOS reads and compares them.
//
// How it works  GEOS works in a plane. Two shapes on the sphere are therefore projected from its
//               centre onto a plane that touches it between them, which makes their edges straight.
//               Shapes that do not fit into one hemisphere are compared as if they were flat.
// Threads       None.
// Failure       Without GEOS, parse() returns an error that names the package.
#pragma once

#include <array>
#include <cmath>
#include <memory>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::search {

// A rectangle around a shape. On the sphere, it is seen from above the North Pole.
struct Box {
  float left = INFINITY, bottom = INFINITY, right = -INFINITY, top = -INFINITY;

  bool is_empty() const { return left > right; }
  bool meets(const Box& other) const {
    return left <= other.right && other.left <= right && bottom <= other.top && other.bottom <= top;
  }
  bool operator==(const Box&) const = default;
};

enum class Relation : std::uint8_t { within, contains, intersects, disjoint };
inline constexpr Bytes kRelationNames[] = {"WITHIN", "CONTAINS", "INTERSECTS", "DISJOINT"};

class Shape {
 public:
  static Result<> check_library();
  // Reads a valid POINT or POLYGON in the notation WKT. Validating a polygon costs more than
  // reading it, so that is left out if the text `was_accepted` before.
  static Result<Shape> parse(Bytes text, bool is_spherical, bool was_accepted = false);

  Box box() const;
  // Returns whether this shape is within the other, contains it, and so on.
  bool relates(Relation relation, const Shape& other) const;

 private:
  using Vector = std::array<double, 3>;
  using Geometry = std::shared_ptr<void>;

  Geometry own(void* geometry) const;
  // Returns the cosine of the greatest angle between the direction and a corner.
  double nearness_to(const Vector& direction) const;
  Geometry projected_around(const Vector& direction) const;

  std::shared_ptr<void> context_;
  Geometry geometry_;
  // For a shape that is projected, these are unit vectors. `centre_` is zero for any other.
  std::vector<Vector> corners_;
  Vector centre_ = {};
  bool is_spherical_ = false;
};

}  // namespace banyan::search
