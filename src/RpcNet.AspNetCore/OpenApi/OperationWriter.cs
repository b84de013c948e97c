using System.Text.Json.Nodes;
using RpcNet.AspNetCore.Json;
using RpcNet.AspNetCore.Problems;
using RpcNet.AspNetCore.Services;
using RpcNet.JsonForms;

namespace RpcNet.AspNetCore.OpenApi;

/// <summary>Describes a method as an operation of OpenAPI 3.1.</summary>
internal sealed class OperationWriter(HttpMethodModel model, SchemaSet schemas)
{
    private const string Json = "application/json";
    private const string Bytes = "application/octet-stream";

    /// <summary>The schemas that the operation refers to.</summary>
    public SchemaSet Schemas => schemas;

    public JsonObject Write()
    {
        var operation = new JsonObject { ["operationId"] = $"{model.Method.ServiceName}.{model.Method.Name}", ["responses"] = DescribeResponses() };
        foreach (var (name, tag) in new[] { ("summary", "summary"), ("description", "remarks") })
        {
            if (XmlComments.Read(model.Declaration, tag) is { } text)
            {
                operation[name] = text;
            }
        }

        operation["deprecated"] = model.Declaration.IsDefined(typeof(ObsoleteAttribute), inherit: false);
        var parameters = model.Forms.Arguments.Parameters;
        if (model.IsGet)
        {
            operation["parameters"] = new JsonArray([.. parameters.Select(DescribeQuery)]);
        }
        else if (model.TakesBytes)
        {
            operation["parameters"] = new JsonArray([.. parameters.Select(DescribeQuery)]);
            operation["requestBody"] = new JsonObject { ["required"] = true, ["content"] = Content(Bytes, Binary()) };
        }
        else if (parameters.Length > 0)
        {
            var arguments = Schemas.Refer($"{model.Method.ServiceName}{model.Method.Name}Request", () => Schemas.DescribeObject(parameters, CommentOf));
            operation["requestBody"] = new JsonObject { ["required"] = Array.Exists(parameters, static p => p.IsRequired), ["content"] = Content(Json, arguments) };
        }

        return operation;
    }

    private static JsonObject Content(string type, JsonObject schema) => new() { [type] = new JsonObject { ["schema"] = schema } };

    private static JsonObject Binary() => new() { ["type"] = "string", ["format"] = "binary" };

    private static JsonObject Text(string description) => new() { ["type"] = "string", ["description"] = description };

    private static JsonObject DescribeProblem() => new()
    {
        ["type"] = "object",
        ["description"] = "Why a call failed (RFC 9457).",
        ["properties"] = new JsonObject
        {
            ["type"] = new JsonObject { ["type"] = "string" },
            ["title"] = new JsonObject { ["type"] = "string" },
            ["status"] = new JsonObject { ["type"] = "integer", ["format"] = "int32" },
            ["detail"] = Text("The reason, if it's meant for callers."),
            ["code"] = Text("The call's status, such as NotFound."),
            ["error"] = Text("The name of the declared error."),
            ["data"] = new JsonObject { ["type"] = "object", ["description"] = "The members of the declared error." },
            ["errors"] = new JsonObject
            {
                ["type"] = "object",
                ["description"] = "The messages for each invalid member, by its path.",
                ["additionalProperties"] = new JsonObject { ["type"] = "array", ["items"] = new JsonObject { ["type"] = "string" } },
            },
        },
    };

    private string? CommentOf(JsonMember parameter) => XmlComments.Read(model.Declaration, "param", parameter.CodeName);

    private JsonNode DescribeQuery(JsonMember parameter)
    {
        var (form, description) = (parameter.Form!.NotNull, new JsonObject { ["name"] = parameter.Name, ["in"] = "query", ["required"] = parameter.IsRequired });
        if (form.IsText || ArgumentsForm.IsRepeated(form))
        {
            description["schema"] = Schemas.Describe(form);
        }
        else
        {
            description["content"] = Content(Json, Schemas.Describe(form));
        }

        return SchemaSet.Explain(description, CommentOf(parameter));
    }

    private JsonObject DescribeResponses()
    {
        var success = new JsonObject { ["description"] = XmlComments.Read(model.Declaration, "returns") ?? (model.Response == ResponseKind.None ? "No Content" : "OK") };
        if (model.Response != ResponseKind.None)
        {
            success["content"] = model.Response == ResponseKind.Bytes
                ? Content(Bytes, Binary())
                : Content(model.Response == ResponseKind.Events ? "text/event-stream" : Json, Schemas.Describe(model.Forms.Result!));
        }

        var responses = new JsonObject { [model.Response == ResponseKind.None ? "204" : "200"] = success };
        foreach (var errors in model.Method.Errors.GroupBy(static e => FaultProblems.HttpStatusOf(e.Status)))
        {
            responses[FormattableString.Invariant($"{errors.Key}")] = Problem(string.Join(" ", errors.Select(DescribeError)));
        }

        responses["default"] = Problem("The call failed.");
        return responses;

        JsonObject Problem(string description) =>
            new() { ["description"] = description, ["content"] = Content(FaultProblems.ContentType, Schemas.Refer("RpcNet.Problem", DescribeProblem)) };
    }

    /// <summary>Adds the schema of an error's data, so that generated clients have a type for it.</summary>
    private string DescribeError(RpcDeclaredError error)
    {
        var members = model.Forms.Errors.First(e => e.Name == error.Name).Members;
        var data = Schemas.Refer(error.Type, () => Schemas.DescribeObject(members, static m => XmlComments.SummaryOf(m.Declaration)));
        return $"The error `{error.Name}` has data of the type {data["$ref"]!.ToString().Split('/')[^1]}.";
    }
}
