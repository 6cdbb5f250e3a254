#include "search/analysis/shapes.h"

#include <algorithm>
#include <functional>
#include <numbers>
#include <optional>
#include <span>
#include <utility>

#include "search/analysis/shared_library.h"

namespace banyan::search {
namespace {

// The functions of geos_c.h. The first argument is always the context.
struct Geos {
  void* (*begin)();
  void (*end)(void*);
  void* (*make_reader)(void*);
  void* (*read)(void*, void* reader, const char* text);
  void (*free_reader)(void*, void* reader);
  void (*free_geometry)(void*, void* geometry);
  void* (*transform)(void*, const void* geometry, int (*move)(double* x, double* y, void*), void*);
  const void* (*prepare)(void*, const void* geometry);
  void (*free_prepared)(void*, const void* prepared);
  // These return 1 for true, and 2 after an error.
  char (*is_valid)(void*, const void* geometry);
  char (*contains)(void*, const void* prepared, const void* geometry);
  char (*intersects)(void*, const void* prepared, const void* geometry);
};

const std::optional<Geos>& loaded_geos() {
  static const std::optional<Geos> geos = []() -> std::optional<Geos> {
    const SharedLibrary library("libgeos_c.so.1", "_r");
    Geos its{};
    const bool is_whole =
        library.find("GEOS_init", its.begin) && library.find("GEOS_finish", its.end) &&
        library.find("GEOSWKTReader_create", its.make_reader) &&
        library.find("GEOSWKTReader_read", its.read) &&
        library.find("GEOSWKTReader_destroy", its.free_reader) &&
        library.find("GEOSGeom_destroy", its.free_geometry) &&
        library.find("GEOSGeom_transformXY", its.transform) &&
        library.find("GEOSisValid", its.is_valid) && library.find("GEOSPrepare", its.prepare) &&
        library.find("GEOSPreparedGeom_destroy", its.free_prepared) &&
        library.find("GEOSPreparedContains", its.contains) &&
        library.find("GEOSPreparedIntersects", its.intersects);
    return is_whole ? std::optional(its) : std::nullopt;
  }();
  return geos;
}

void* move_corners(void* context, const void* geometry,
                   std::function<void(double& x, double& y)> move) {
  return loaded_geos()->transform(
      context, geometry,
      [](double* x, double* y, void* its) {
        return (*static_cast<decltype(move)*>(its))(*x, *y), 1;
      },
      &move);
}

using Vector3 = std::array<double, 3>;
constexpr double kNearnessMin = 0.02;  // about 89 degrees

double dot(const Vector3& a, const Vector3& b) { return a[0] * b[0] + a[1] * b[1] + a[2] * b[2]; }
Vector3 sum_of(const Vector3& a, const Vector3& b) {
  return {a[0] + b[0], a[1] + b[1], a[2] + b[2]};
}
Vector3 cross(const Vector3& a, const Vector3& b) {
  return {a[1] * b[2] - a[2] * b[1], a[2] * b[0] - a[0] * b[2], a[0] * b[1] - a[1] * b[0]};
}
Vector3 unit_of(const Vector3& a) {
  const double length = std::max(std::sqrt(dot(a, a)), 1e-300);
  return {a[0] / length, a[1] / length, a[2] / length};
}
Vector3 direction_of(double longitude, double latitude) {
  const double across = longitude * std::numbers::pi / 180, up = latitude * std::numbers::pi / 180;
  return {std::cos(up) * std::cos(across), std::cos(up) * std::sin(across), std::sin(up)};
}

}  // namespace

Result<> Shape::check_library() {
  if (loaded_geos()) return {};
  return fail(
      "GEOSHAPE needs the library GEOS 3.11 or later, which Debian 12 has in the package "
      "libgeos-c1v5");
}

Shape::Geometry Shape::own(void* geometry) const {
  if (geometry == nullptr) return nullptr;
  return {geometry,
          [context = context_](void* its) { loaded_geos()->free_geometry(context.get(), its); }};
}

Result<Shape> Shape::parse(Bytes text, bool is_spherical, bool was_accepted) {
  TRY_DO(check_library());
  const Geos& geos = *loaded_geos();
  const std::string kind = upper(trim(text.substr(0, std::min(text.find('('), 64UZ))));
  if ((kind != "POINT" && kind != "POLYGON") || text.contains('\0'))
    return fail("a shape must be a POINT or a POLYGON in the notation WKT");
  Shape shape;
  shape.is_spherical_ = is_spherical;
  shape.context_.reset(geos.begin(), geos.end);
  void* const context = shape.context_.get();
  void* const reader = geos.make_reader(context);
  shape.geometry_ = shape.own(geos.read(context, reader, std::string(text).c_str()));
  geos.free_reader(context, reader);
  if (shape.geometry_ == nullptr)
    return fail("the shape is not valid WKT, or a ring of it is not closed");
  bool is_on_globe = is_spherical, is_finite = true;
  (void)shape.own(move_corners(context, shape.geometry_.get(), [&](double x, double y) {
    is_on_globe &= std::abs(y) <= 90;
    is_finite &= std::abs(x) < 1e30 && std::abs(y) < 1e30;
    shape.corners_.push_back(is_spherical ? direction_of(x, y) : Vector{x, y});
  }));
  if (!is_finite || shape.corners_.empty())
    return fail("a coordinate of the shape is out of range");
  // The last corner of a polygon repeats the first one of its ring.
  for (const Vector& corner : std::span(shape.corners_).subspan(shape.corners_.size() > 1 ? 1 : 0))
    shape.centre_ = sum_of(shape.centre_, corner);
  shape.centre_ = unit_of(shape.centre_);
  if (!is_on_globe || shape.nearness_to(shape.centre_) < kNearnessMin) shape.centre_ = {};
  if (was_accepted) return shape;
  const Geometry checked =
      shape.centre_ == Vector() ? shape.geometry_ : shape.projected_around(shape.centre_);
  if (checked == nullptr || geos.is_valid(context, checked.get()) != 1)
    return fail("the polygon is not valid, for example because it crosses itself");
  return shape;
}

double Shape::nearness_to(const Vector& direction) const {
  double least = 1;
  for (const Vector& corner : corners_) least = std::min(least, dot(corner, direction));
  return least;
}

Shape::Geometry Shape::projected_around(const Vector& direction) const {
  const Vector east =
      unit_of(cross(std::abs(direction[2]) < 0.9 ? Vector{0, 0, 1} : Vector{1, 0, 0}, direction));
  const Vector north = cross(direction, east);
  return own(move_corners(context_.get(), geometry_.get(), [&](double& x, double& y) {
    const Vector corner = direction_of(x, y);
    x = dot(corner, east) / dot(corner, direction);
    y = dot(corner, north) / dot(corner, direction);
  }));
}

// Between its corners, a shape on the sphere bulges by at most the height of the cap around it.
Box Shape::box() const {
  const double margin = !is_spherical_ ? 0 : centre_ == Vector() ? 2 : 1 - nearness_to(centre_);
  const auto rounded = [](double number, float direction) {
    return std::nextafter(static_cast<float>(number), direction);
  };
  Box box;
  for (const Vector& corner : corners_)
    box = {std::min(box.left, rounded(corner[0] - margin, -INFINITY)),
           std::min(box.bottom, rounded(corner[1] - margin, -INFINITY)),
           std::max(box.right, rounded(corner[0] + margin, INFINITY)),
           std::max(box.top, rounded(corner[1] + margin, INFINITY))};
  return box;
}

bool Shape::relates(Relation relation, const Shape& other) const {
  // A prepared test stops at the first crossing, whereas a plain one computes them all.
  const auto holds = [&](const Geometry& a, const Geometry& b) {
    if (a == nullptr || b == nullptr) return false;
    const Geos& geos = *loaded_geos();
    const bool is_within = relation == Relation::within;
    const void* const prepared = geos.prepare(context_.get(), (is_within ? b : a).get());
    if (prepared == nullptr) return false;
    const auto test = is_within || relation == Relation::contains ? geos.contains : geos.intersects;
    const char result = test(context_.get(), prepared, (is_within ? a : b).get());
    geos.free_prepared(context_.get(), prepared);
    return result == (relation == Relation::disjoint ? 0 : 1);
  };
  if (centre_ != Vector() && other.centre_ != Vector()) {
    for (const Vector& direction :
         {other.centre_, centre_, unit_of(sum_of(centre_, other.centre_))})
      if (std::min(nearness_to(direction), other.nearness_to(direction)) >= kNearnessMin)
        return holds(projected_around(direction), other.projected_around(direction));
    // Neither lies in the cap around the other, and they cannot meet unless their caps do.
    const auto angle = [](double cosine) { return std::acos(std::clamp(cosine, -1.0, 1.0)); };
    if (relation == Relation::within || relation == Relation::contains ||
        angle(dot(centre_, other.centre_)) >
            angle(nearness_to(centre_)) + angle(other.nearness_to(other.centre_)))
      return relation == Relation::disjoint;
  }
  return holds(geometry_, other.geometry_);
}

}  // namespace banyan::search
